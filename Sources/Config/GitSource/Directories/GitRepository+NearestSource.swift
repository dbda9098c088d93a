import Foundation
import HostSystem

extension GitRepository {
  /// Returns the path of a file or directory from the top of the working tree; nil if it is outside or missing.
  package func pathInWorkingTree(of location: String) -> String? {
    guard let given: String = realPath(of: location), let top: String = workingDirectory,
      (given + "/").utf8.starts(with: top.utf8)
    else { return nil }
    return String(decoding: given.utf8.dropFirst(top.utf8.count), as: UTF8.self)
  }

  /// Returns the directory of the nearest configsync.yaml above a file or directory; the root if there is none.
  package func nearestSource(to location: String) -> SourceDirectory {
    guard let top: String = workingDirectory,
      let start: SourceDirectory = pathInWorkingTree(of: location).flatMap({ SourceDirectory($0) })
    else { return .root }
    return (start.enclosingPrefixes + [start.prefix]).last {
      access(top + $0 + "configsync.yaml", F_OK) == 0
    }.flatMap { SourceDirectory($0) } ?? .root
  }
}
