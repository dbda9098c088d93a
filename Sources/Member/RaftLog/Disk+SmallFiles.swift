import BinaryCoding
import Glibc

/// Small text files in a data directory, which are always read and written whole.
extension Disk {
  /// Returns the text of a file; nil if the file or the directory does not exist.
  package func text(of name: String, in directory: String) throws(LogError) -> String? {
    let present: [String]
    do throws(LogError) {
      present = try names(in: directory)
    } catch .io(_, _, ENOENT) {
      return nil
    }
    guard present.contains(name) else { return nil }
    return String(decoding: try open(directory + "/" + name, .existing).readAll(), as: UTF8.self)
  }

  /// Replaces a file durably. After a crash, the file has either its previous text or the new one.
  package func replace(_ name: String, in directory: String, with text: String) throws(LogError) {
    let path: String = directory + "/" + name
    if try names(in: directory).contains(name + ".new") { try remove(path + ".new") }
    let created: any DiskFile = try open(path + ".new", .new)
    try created.write(Array(text.utf8)[...], at: 0)
    try created.sync()
    try rename(path + ".new", to: path)
    try syncDirectory(directory)
  }
}

/// Returns `lines` followed by the line `crc HEX`, their CRC-32C.
package func withChecksum(_ lines: String) -> String {
  lines + "crc \(String(crc32c(Array(lines.utf8)[...]), radix: 16))\n"
}
