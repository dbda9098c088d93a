import ConfigModel
import RecordModel

/// Keeps a consumer from replacing its keys with older ones from a restored or rebuilt store.
struct RestoreGuard: Sendable {
  private let start: ContinuousClock.Instant = .now
  private var wait = RestoreWait()

  /// Reads the keys that may follow a copy.
  ///
  /// - Throws: `RestoreWait.Reason` if the copy must stay in use.
  mutating func load(with reader: PrefixReader, after copy: ConfigKeys?) async throws
    -> PrefixReader.Reading
  {
    // Rendered files are a copy too, whose age and values are unknown.
    let beforeFiles: StoreOrigin? =
      copy == nil && !reader.settings.startsFromStaleKeys
      ? try await reader.client.origin(.withSources) : nil
    if reader.settings.scopes.contains(where: { beforeFiles?.isLagging(under: $0.folder) == true })
    {
      throw RestoreWait.Reason.lagging
    }
    var reading: PrefixReader.Reading = try await reader.load()
    if beforeFiles?.awaitsSource == true,
      reading.keys.valuesByKey.isEmpty
    {
      throw RestoreWait.Reason.noLiveSource
    }
    if let copy, wait.hasDiverged || reading.isFromAnotherHistory(than: copy) {
      let origin: StoreOrigin = try await reader.client.origin(.withSources)
      let old: [[UInt8]: [UInt8]] = copy.valuesByKey
      let new: [[UInt8]: [UInt8]] = reading.keys.valuesByKey
      try wait.check(
        RestoreWait.Position(cluster: copy.cluster, revision: copy.revision),
        against: RestoreWait.Position(cluster: reading.keys.cluster, revision: reading.lastPut),
        differingIn: Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }, origin: origin,
        at: start.duration(to: .now))
      // The source may have caught up only after the first read.
      reading = try await reader.load()
    }
    wait = RestoreWait()
    return reading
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
