import Foundation

extension ServerOptions {
  /// Throws if the data directory belongs to another user, as after a restore by root.
  func checkDataDirectoryAccess() throws {
    let files: FileManager = .default
    for path in [dataDirectory, dataDirectory + "/state"]
    where files.fileExists(atPath: path) && !files.isReadableFile(atPath: path) {
      throw OptionsError(
        "this user may not read \(path). If another user has restored it, run 'chown -R' on \(dataDirectory)"
      )
    }
  }
}
