import HostSystem
import RecordModel
import StoreModel

/// The selections and candidate keys of a consumer's prefixes, at the revision of its live keys.
struct StagedKeys: Sendable {
  /// Empty if the instance is selected, but may not read the candidate.
  var prefixes: [CanaryState.Prefix] = []
  /// The mod revision of each prefix's selection.
  var selectionRevisions: [String: Int64] = [:]
  /// The keys of each prefix with its candidate; empty unless the instance is selected.
  var layers: [ConfigKeys] = []
  /// The ranges in which a change makes this reading obsolete.
  var ranges: [ClientRange] = []

  var isSelected: Bool { !layers.isEmpty }

  /// Returns the live keys with the candidate laid over some of their prefixes.
  func overlay(_ chosen: [String], on live: ConfigKeys) -> ConfigKeys {
    let all: [ConfigKeys] = zip(live.all, layers).map { chosen.contains($0.prefix) ? $1 : $0 }
    var keys: ConfigKeys = all[0]
    keys.others = Array(all.dropFirst())
    keys.isCandidate = true
    return keys
  }
}

extension PrefixReader {
  /// Reads the selection of each prefix and, if one selects the instance, the candidate.
  ///
  /// - Parameter readings: the live keys of each prefix.
  /// - Returns: nil if the instance can't be a canary.
  func readStaged(beside readings: [Reading]) async throws -> StagedKeys? {
    guard let profile: CanaryProfile = settings.canaryProfile else { return nil }
    var staged: StagedKeys = StagedKeys()
    for keys in readings.map(\.keys) {
      let range: ClientRange = .key(CandidateKeys.selection(for: keys.prefix))
      guard let found: ClientRangeResult = try await ifPermitted(range, at: keys.revision) else {
        return nil
      }
      // A selection that can't be decoded selects no instance.
      let selection: Selection? = found.items.first.flatMap {
        try? ReservedKeys.decode(from: $0.value)
      }
      staged.prefixes.append(.init(name: keys.prefix, selection: selection, changes: .absent))
      staged.selectionRevisions[keys.prefix] = found.items.first?.modRevision
      staged.ranges.append(range)
    }
    guard staged.prefixes.contains(where: { $0.selection?.selects(profile) == true }) else {
      return staged
    }
    let denied: StagedKeys = StagedKeys(ranges: staged.ranges)
    for (index, reading) in readings.enumerated() {
      var items: [ClientItem] = []
      for range in reading.valueRanges.map(\.candidate) {
        guard let found: [ClientItem] = try await changes(in: range, at: reading.keys.revision)
        else { return denied }
        items += found
        staged.ranges.append(range)
      }
      var layer: ConfigKeys = reading.keys
      staged.prefixes[index].changes = layer.apply(candidate: items, secrets: settings.secrets)
      staged.layers.append(layer)
    }
    return staged
  }

  /// Returns true if a selection is known to select the instance.
  func isSelected() async -> Bool {
    guard let profile: CanaryProfile = settings.canaryProfile else { return false }
    for scope in settings.scopes {
      let item: ClientItem? = try? await client.range(
        .key(CandidateKeys.selection(for: scope.folder))
      ).items.first
      if item.flatMap({ try? ReservedKeys.decode(Selection.self, from: $0.value) })?.selects(
        profile) == true
      {
        return true
      }
    }
    return false
  }

  /// Returns once the user may read the selections, or the task is cancelled.
  func waitForCandidateAccess() async {
    let ranges: [ClientRange] = settings.scopes.map {
      .key(CandidateKeys.selection(for: $0.folder))
    }
    var backoff: Backoff = ConsumerLimits.candidateAccess
    while (try? await backoff.wait()) != nil {
      var readable: Int = 0
      // The watches report a cluster that fails.
      for range in ranges where (try? await client.range(range)) != nil { readable += 1 }
      if readable == ranges.count { return }
    }
  }

  /// Returns the keys of a candidate; nil if the user may not read them.
  private func changes(in range: ClientRange, at revision: Int64) async throws -> [ClientItem]? {
    do {
      let found: [ClientItem] = try await client.range(range, at: revision, secrets: .marked).items
      // A role without access to secrets gets them masked, and can't tell a put from a deletion.
      if found.contains(where: { $0.value.elementsEqual(Plaintext.redacted.utf8) }) { return nil }
      guard !found.allSatisfy(\.isReadable) else { return found }
      // This read moves on to a member that has the master key. If none has, the live keys must still arrive.
      _ = try? await client.range(range, at: revision, secrets: .opened)
      return try await client.range(range, at: revision, secrets: .marked).items
    } catch let error as ClientError where error.cause == .permissionDenied {
      return nil
    }
  }
}

extension ClientRange {
  /// The range of a candidate's changes to these keys.
  fileprivate var candidate: ClientRange {
    switch self {
    case .key(let key): .key(CandidateKeys.change(ofKey: key))
    case .prefix(let prefix): .prefix(CandidateKeys.change(ofKey: prefix))
    }
  }
}
