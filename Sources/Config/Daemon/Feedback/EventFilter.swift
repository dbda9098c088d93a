import Reconciler
import RecordModel
import Records

/// A destination's choice of events.
struct EventFilter: Hashable, Sendable {
  /// The events that dashboards mark by default. An emergency rollback is reported as a suspension.
  static let changes: Set<SourceEvent.Kind> = [
    .applied, .staged, .advanced, .aborted, .corrected, .refreshed, .suspended,
  ]

  var kinds: Set<SourceEvent.Kind> = Set(SourceEvent.Kind.allCases)
  var prefixes: KeyFilter = .all

  /// Returns the event with the destination's keys first, since lists are cut; nil if it isn't wanted.
  func select(_ event: SourceEvent) -> SourceEvent? {
    guard kinds.contains(event.kind), !event.isStatusOnly else { return nil }
    guard !prefixes.isAll else { return event }
    let staged: [String] = event.stagedPrefixes
    let own: [ConfigPath] = event.keys.filter { touches($0.text) }
    // Other events without keys are about the source as a whole.
    let isGeneral: Bool = event.keys.isEmpty && staged.isEmpty && event.kind != .applied
    guard !own.isEmpty || staged.contains(where: touches) || isGeneral else { return nil }
    var selected: SourceEvent = event
    selected.keys = own + event.keys.filter { !touches($0.text) }
    return selected
  }

  /// A key above a prefix touches it too, since it may be a document.
  private func touches(_ path: String) -> Bool {
    prefixes.overlaps(prefix: path.utf8.last == UInt8(ascii: "/") ? path : path + "/")
  }
}
