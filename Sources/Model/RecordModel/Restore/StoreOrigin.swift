import ConfigModel

/// The facts that tell a store's history from the one before a restore or a rebuild.
public struct StoreOrigin: Hashable, Sendable {
  /// The revision at which the store began after a restore; nil if it knows of none.
  package var restoredRevision: Int64?
  /// The cluster's ID if it is etcd, which does not record a restore.
  package var etcdCluster: UInt64?
  /// A random number that differs in a rebuilt cluster, whose secrets may have the same revisions; 0 if unknown.
  package var secretsEpoch: UInt64 = 0
  /// The prefixes of the sources that are behind what consumers may have had, and those of the other sources.
  package var laggingPrefixes: [String] = []
  package var currentPrefixes: [String] = []
  /// The current prefixes whose source may be behind its branch, and can't catch up now.
  package var stalePrefixes: [String] = []

  package init(restoredRevision: Int64? = nil) { self.restoredRevision = restoredRevision }

  /// True if the store has no live source. A backup that had none is complete without one.
  package var awaitsSource: Bool {
    laggingPrefixes.isEmpty && currentPrefixes.isEmpty && restoredRevision == nil
  }

  /// Returns true for a record that came from the backup.
  package func predatesRestore(_ modRevision: Int64) -> Bool {
    modRevision <= restoredRevision ?? -1
  }

  /// Returns true for a roster entry that came from the backup. A sink's entry ends only when it is retired.
  package func hasEnded(key: [UInt8], value: [UInt8], modRevision: Int64) -> Bool {
    predatesRestore(modRevision) && RecentInstance.isKey(key)
      && (try? ReservedKeys.decode(RecentInstance.self, from: value))?.isPermanent != true
  }

  /// Returns true if the source of a key has not caught up; nil if the key has no source.
  package func isLagging(at key: some Collection<UInt8>) -> Bool? {
    let lagging: Int = Self.depth(of: key, in: laggingPrefixes)
    let current: Int = Self.depth(of: key, in: currentPrefixes)
    return max(lagging, current) < 0 ? nil : lagging >= current
  }

  /// Returns true if the source of a key has one of the `stalePrefixes`.
  package func isStale(at key: some Collection<UInt8>) -> Bool {
    Self.depth(of: key, in: stalePrefixes) >= max(0, Self.depth(of: key, in: currentPrefixes))
  }

  /// Returns true if any key with a prefix may belong to a source that has not caught up.
  package func isLagging(under prefix: String) -> Bool {
    isLagging(at: prefix.utf8) == true
      || laggingPrefixes.contains { $0.utf8.starts(with: prefix.utf8) }
  }

  /// Returns the length of the longest prefix that has a key; -1 if none has it.
  private static func depth(of key: some Collection<UInt8>, in prefixes: [String]) -> Int {
    prefixes.filter { key.starts(with: $0.utf8) || key.elementsEqual($0.utf8.dropLast()) }
      .map(\.utf8.count).max() ?? -1
  }
}
