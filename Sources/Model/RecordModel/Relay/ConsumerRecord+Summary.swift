extension ConsumerRecord {
  /// The instances that a summary names.
  package enum Naming: Sendable {
    case few
    /// A rollout needs the draw and the name of every instance.
    case all
  }

  /// The differences between instances that a summary ignores. Each level includes those before it.
  private enum Blur: Int, CaseIterable, Comparable {
    case nothing, expiries, labels, reasons

    static func < (left: Blur, right: Blur) -> Bool { left.rawValue < right.rawValue }
  }

  /// Creates a relay's summary of the consumers of a prefix. No instance appears further ahead than it is.
  ///
  /// The fields beside `groups` describe the worst instance, so that a `wait` that doesn't know groups never
  /// succeeds too early.
  package init(
    summarizing parts: [ConsumerGroup], of prefix: String, by relay: String, naming: Naming
  ) {
    self.init(instance: relay, prefix: prefix)
    let parts: [ConsumerGroup] = ConsumerRecord.withFewerRevisions(parts)
    var merged: [ConsumerGroup] = []
    for blur in Blur.allCases {
      merged = ConsumerRecord.merge(parts, blur: blur, naming: naming)
      if merged.count <= SummaryLimits.groups { break }
    }
    groups = merged
    describeWorst(of: merged.map(\.state).filter { $0.isJob != true })
  }

  /// The record as groups: those of a summary, or one for the instance itself.
  package func asGroups(id: Int64) -> [ConsumerGroup] {
    var member: ConsumerGroup.Member = .init(id: id, instance: instance, profile: canary)
    member.process = process
    return groups ?? [ConsumerGroup(state: self, count: 1, members: [member])]
  }

  /// Instances that started at different times have different revisions of the same keys.
  private static func withFewerRevisions(_ parts: [ConsumerGroup]) -> [ConsumerGroup] {
    let revisions: [Int64] = Set(parts.compactMap(\.state.accepted?.revision)).sorted()
    let middle: ArraySlice<Int64> = revisions.dropFirst(SummaryLimits.exactRevisions)
      .dropLast(SummaryLimits.exactRevisions)
    guard let lowest: Int64 = middle.first, let highest: Int64 = middle.last else { return parts }
    return parts.map { part in
      guard let revision: Int64 = part.state.accepted?.revision, part.state.rejected == nil,
        (lowest...highest).contains(revision)
      else { return part }
      var lowered: ConsumerGroup = part
      lowered.state.accepted?.revision = lowest
      lowered.state.accepted?.lastPut = nil
      return lowered
    }
  }

  private static func merge(_ parts: [ConsumerGroup], blur: Blur, naming: Naming)
    -> [ConsumerGroup]
  {
    var groups: [ConsumerGroup] = []
    var indexes: [ConsumerRecord: Int] = [:]
    for part in parts {
      let state: ConsumerRecord = part.state.anonymous(blur: blur, naming: naming)
      let key: ConsumerRecord = state.untimed(blur: blur)
      let index: Int = indexes[key] ?? groups.count
      if index == groups.count {
        indexes[key] = index
        groups.append(ConsumerGroup(state: state, count: 0, members: []))
      }
      let room: Int = naming == .all ? .max : SummaryLimits.namedInstances
      groups[index].count += part.members.count + part.unnamed
      groups[index].members += part.members.prefix(room - groups[index].members.count)
      guard let expiry: String = state.certificateExpiry else { continue }
      let earliest: String = groups[index].state.certificateExpiry ?? expiry
      groups[index].state.certificateExpiry = min(earliest, expiry)
    }
    return groups
  }

  private func anonymous(blur: Blur, naming: Naming) -> ConsumerRecord {
    var state: ConsumerRecord = self
    state.instance = ""
    state.groups = nil
    state.outcome = nil
    state.process = nil
    state.accepted?.otherKeys = []
    state.rejected?.otherKeys = []
    state.canary?.name = ""
    state.canary?.draw = Draw(0)
    if blur >= .labels, naming == .few { state.canary?.labels = [:] }
    return state
  }

  private func untimed(blur: Blur) -> ConsumerRecord {
    var key: ConsumerRecord = self
    key.accepted?.since = ""
    key.rejected?.since = ""
    let day: Int = "2026-01-01".count
    key.certificateExpiry = blur >= .expiries ? nil : certificateExpiry.map { "\($0.prefix(day))" }
    guard blur >= .reasons else { return key }
    key.reason = nil
    key.candidate?.reason = nil
    return key
  }

  private mutating func describeWorst(of states: [ConsumerRecord]) {
    let positions: [Position] = states.compactMap(\.accepted)
    if positions.count == states.count {
      accepted = positions.min { $0.revision < $1.revision }
      // No prefix has this number of keys, so only the revision can show that all are ready.
      if Set(positions.map(\.keys)).count > 1 { accepted?.keys = -1 }
    }
    let rejecting: ConsumerRecord? = states.filter { $0.rejected != nil }
      .max { $0.rejected?.revision ?? 0 < $1.rejected?.revision ?? 0 }
    rejected = rejecting?.rejected
    reason = rejecting?.reason
    pending = states.compactMap(\.pending).max()
    certificateExpiry = states.compactMap(\.certificateExpiry).min()
  }
}
