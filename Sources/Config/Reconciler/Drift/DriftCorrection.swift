import Compiler
import RecordModel

/// Rules that decide which changed keys the reconciler restores.
enum DriftCorrection {
  /// Limit of the corrections of one key within an hour. At the limit, the key is left as it is.
  static let mostAnHour = 5

  /// Returns the keys that are missing, have a wrong value, or were created anew by another client,
  /// in order. Keys with secrets are left to `SecretSync.secretDrift`.
  ///
  /// - Complexity: O(*n* log *n*) in keys.
  static func drift(of actual: ActualState, from desired: KeySpace) -> [DriftedKey] {
    desired.items.compactMap { path, item in
      guard item.secret == nil else { return nil }
      let current = actual.items[path]
      let isRight = current.map { $0.holds(item.value) && actual.isOwned($0) } ?? false
      return isRight ? nil : DriftedKey(path: path, revision: current?.modRevision)
    }
  }

  /// Returns the keys that were restored `mostAnHour` times since `hourAgo`.
  static func contested(
    _ drift: [DriftedKey], _ corrections: [CorrectionRecord], since hourAgo: String
  ) -> Set<ConfigPath> {
    var counts: [ConfigPath: Int] = [:]
    // All times have one format and are in UTC, so their texts sort like the times.
    for record in corrections
    where record.isRefresh != true
      && record.time.utf8.lexicographicallyPrecedes(hourAgo.utf8) == false
    {
      for key in record.keys { counts[ConfigPath(key: key.key), default: 0] += 1 }
    }
    return Set(drift.map(\.path).filter { counts[$0, default: 0] >= mostAnHour })
  }
}
