/// File system that holds a log: the real one, or a simulated one that loses, tears and corrupts
/// data and runs full.
///
/// Paths are separated by `/`. Every call throws `LogError.io` with the operation and the path.
/// After a failed `write` or `sync` no data may be assumed durable. Only one caller at a time may
/// use it.
package protocol Disk: Sendable {
  /// Creates a directory that only its owner may access, unless it exists.
  func makeDirectory(_ path: String) throws(LogError)
  /// Returns the names in a directory, ascending.
  func names(in directory: String) throws(LogError) -> [String]
  func open(_ path: String, _ mode: OpenMode) throws(LogError) -> any DiskFile
  func remove(_ path: String) throws(LogError)
  /// Renames a file atomically. The new name is durable after `syncDirectory`.
  func rename(_ path: String, to other: String) throws(LogError)
  /// Makes creations, renames and removals in a directory durable.
  func syncDirectory(_ path: String) throws(LogError)
  /// Locks the directory for this process until the result is deallocated. A missing directory is
  /// created.
  ///
  /// - Throws: `.locked` if the directory is locked already, or `.io`.
  func lock(directory: String) throws(LogError) -> any DirectoryHold
}

package enum OpenMode: Sendable {
  case existing
  /// Creates the file; it is an error if the file exists.
  case new
}

package protocol DiskFile: AnyObject, Sendable {
  func write(_ bytes: ArraySlice<UInt8>, at offset: Int) throws(LogError)
  func readAll() throws(LogError) -> [UInt8]
  /// Makes written data durable. After a failure the caller must end the process, since it is
  /// undefined what the kernel still holds of the data.
  func sync() throws(LogError)
}

package protocol DirectoryHold: AnyObject, Sendable {}
