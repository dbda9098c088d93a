import ConfigModel
import RecordModel

/// Keeps a consumer from replacing its keys with older ones from a restored or rebuilt store.
struct RestoreGuard: Sendable {
  /// The store is behind the consumer's copy.
  struct Lag: Error, CustomStringConvertible {
    var description: String = RestoreWait.reason
  }

  private let start: ContinuousClock.Instant = .now
  private var wait = RestoreWait()

  /// Reads the keys that may follow a copy.
  ///
  /// - Throws: `Lag` if the copy must stay in use.
  mutating func load(with reader: PrefixReader, after copy: ConfigKeys?) async throws
    -> PrefixReader.Reading
  {
    // Rendered files are a copy too, whose age is unknown.
    if copy == nil, !reader.settings.startsFromStaleKeys {
      let origin: StoreOrigin = try await reader.client.origin(.withSources)
      if reader.settings.scopes.contains(where: { origin.isLagging(under: $0.folder) }) {
        throw Lag()
      }
    }
    var reading: PrefixReader.Reading = try await reader.load()
    if let copy, reading.isFromAnotherHistory(than: copy) {
      let origin: StoreOrigin = try await reader.client.origin(.withSources)
      try check(reading, against: copy, in: origin)
      // The source may have caught up only after the first read.
      reading = try await reader.load()
    }
    wait = RestoreWait()
    return reading
  }

  private mutating func check(
    _ reading: PrefixReader.Reading, against copy: ConfigKeys, in origin: StoreOrigin
  ) throws(Lag) {
    if copy.revision < reading.lastPut, reading.lastPut <= origin.restoredRevision ?? 0 { return }
    let old: [[UInt8]: [UInt8]] = copy.valuesByKey
    let new: [[UInt8]: [UInt8]] = reading.keys.valuesByKey
    let differing: [[UInt8]] = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
    if wait.keepsCopy(
      from: copy.cluster, differingIn: differing, origin: origin, at: start.duration(to: .now))
    {
      throw Lag()
    }
    for (before, after) in zip(copy.all, reading.keys.all)
    where before.count > 0 && after.count == 0 && origin.isLagging(at: after.prefix.utf8) == nil {
      throw Lag(
        description:
          "the store has lost all keys under \(after.prefix), so the previous values stay in use")
    }
  }
}

extension PrefixReader.Reading {
  /// Returns true if the keys differ from a copy, and no later write to the copy's store can explain that.
  fileprivate func isFromAnotherHistory(than copy: ConfigKeys) -> Bool {
    guard !keys.hasValues(of: copy) else { return false }
    guard keys.cluster == copy.cluster, keys.revision > copy.revision else { return true }
    guard lastPut <= copy.revision else { return false }
    let old: [[UInt8]: [UInt8]] = copy.valuesByKey
    return keys.valuesByKey.contains { old[$0.key] ?? $0.value != $0.value }
  }
}

extension ConfigKeys {
  package var valuesByKey: [[UInt8]: [UInt8]] {
    var values: [[UInt8]: [UInt8]] = [:]
    for keys in all {
      for (name, entry) in keys.entries { values[keys.prefix.utf8 + name.bytes] = entry.bytes }
      if let own: Entry = keys.own { values[Array(keys.ownKey.utf8)] = own.bytes }
    }
    return values
  }
}
