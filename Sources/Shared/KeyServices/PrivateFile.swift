import Foundation
import HostSystem

/// Reads and creates small files that hold keys, tokens or secrets.
package enum PrivateFile {
  /// Returns the text of a file, without a byte order mark.
  package static func read(_ path: String) throws(KeyServiceError) -> String {
    // A user may give a key in the place of its file's name, and errors show the name.
    guard !path.contains("SECRET-KEY-1") else {
      throw KeyServiceError(
        "a private key was given in the place of a file's name: write it into a file")
    }
    guard let file = fopen(path, "re") else { throw failure("read", path) }
    defer { fclose(file) }
    var bytes: [UInt8] = []
    var piece = [UInt8](repeating: 0, count: 4096)
    while feof(file) == 0 {
      let count = fread(&piece, 1, piece.count, file)
      guard ferror(file) == 0 else { throw failure("read", path) }
      bytes += piece.prefix(count)
      guard bytes.count <= KeyServiceLimits.bytes else {
        throw KeyServiceError("'\(path)' has more than \(KeyServiceLimits.bytes) bytes")
      }
    }
    guard let text = String(validating: bytes.trimmingPrefix([0xef, 0xbb, 0xbf]), as: UTF8.self)
    else {
      throw KeyServiceError("'\(path)' is no text in UTF-8")
    }
    return text
  }

  /// Returns the text of a file without white space at its ends.
  static func word(in path: String) throws(KeyServiceError) -> String {
    try read(path).trimmingCharacters(in: .whitespacesAndNewlines)
  }

  /// Creates a file that only its owner can read, and syncs it. An existing file is an error.
  package static func create(_ path: String, _ bytes: [UInt8]) throws(KeyServiceError) {
    do {
      try StagedFile(bytes, creating: path).commit()
    } catch {
      throw KeyServiceError("\(error)")
    }
  }

  private static func failure(_ verb: String, _ path: String) -> KeyServiceError {
    KeyServiceError("can't \(verb) '\(path)': \(String(cString: strerror(errno)))")
  }
}
