import Cluster
import Foundation
import RaftLog

/// The file that marks a data directory from its creation until it has caught up once, across restarts.
struct FirstSyncMarker: Sendable {
  let member: ClusterMember

  private var path: String { member.configuration.dataDirectory + "/first-sync" }

  /// Must be called before the member runs, since it may then be admitted at any time.
  func restore() throws {
    if member.isPending {
      try Data().write(to: URL(filePath: path))
      try FileDisk().syncDirectory(member.configuration.dataDirectory)
    }
    member.needsFirstSync = FileManager.default.fileExists(atPath: path)
  }

  func clear() {
    // A marker that stays only makes the next start wait for a quorum again.
    if member.needsFirstSync { try? FileManager.default.removeItem(atPath: path) }
    member.needsFirstSync = false
  }
}
