/// The ID of a restored cluster has two parts. The lower bits come from the flags, so that a member without data still
/// recognizes its cluster. The upper bits come from the snapshot, so that different histories never form one cluster.
enum RestoredClusterID {
  private static let snapshotBits: UInt64 = 0xffff_ffff << 32

  static func make(flags: UInt64, snapshot: UInt64) -> UInt64 {
    flags & ~snapshotBits | snapshot & snapshotBits
  }

  /// Returns true if two clusters were bootstrapped or restored with the same flags.
  static func haveSameFlags(_ first: UInt64, _ second: UInt64) -> Bool {
    (first ^ second) & ~snapshotBits == 0
  }
}
