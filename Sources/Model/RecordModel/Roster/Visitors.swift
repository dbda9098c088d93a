/// Tells a person's commands from the instances of a service.
///
/// A visitor is a process in a terminal's foreground, on a prefix that has a running, silent or failed instance without a
/// terminal. It is never a canary, doesn't count for `wait`, and raises no problem.
package struct Visitors: Sendable {
  private let occupied: Set<String>

  package init(among records: some Sequence<ConsumerRecord>, entries: some Sequence<RecentInstance>)
  {
    let running: [String] = records.filter {
      $0.isInTerminal != true && $0.isJob != true && $0.farewell == nil
    }.map(\.prefix)
    let remembered: [String] = entries.filter {
      $0.isInTerminal != true && $0.isJob != true && [.running, .failed].contains($0.state)
    }.map(\.prefix)
    occupied = Set(running + remembered)
  }

  /// Returns true if any instance in a terminal would be a visitor of a prefix.
  package func arePossible(under prefix: String) -> Bool { occupied.contains(prefix) }

  package func contains(_ record: ConsumerRecord) -> Bool {
    record.isInTerminal == true && occupied.contains(record.prefix)
  }

  package func contains(_ entry: RecentInstance) -> Bool {
    entry.isInTerminal == true && occupied.contains(entry.prefix)
  }
}
