import Foundation

/// Returns duplicates of all descriptors with which this process has a file open, as a child
/// process has them between fork(2) and execve(2). The caller must close them.
package func copiesOfDescriptors(of path: String) throws -> [Int32] {
  let file = URL(fileURLWithPath: path).resolvingSymlinksInPath().path
  return try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")
    .compactMap(Int32.init)
    .filter { descriptor in
      // Other threads may close a descriptor during the search. An error here means that it is
      // gone.
      let link = "/proc/self/fd/\(descriptor)"
      return (try? FileManager.default.destinationOfSymbolicLink(atPath: link)) == file
    }
    .map { dup($0) }
}
