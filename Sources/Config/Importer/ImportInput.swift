import Foundation
import HostSystem
import TextCoding

/// A file, pipe or device from which an import reads a limited number of bytes.
struct ImportInput {
  private static let blockBytes: Int = 64 << 10

  /// The name for messages.
  let name: String
  private let handle: FileHandle
  private var bytes: [UInt8] = []

  /// - Parameter path: `-` for standard input.
  init(path: String) throws {
    name = path == "-" ? "standard input" : "'\(path)'"
    // FileHandle's own errors name neither the file nor the cause.
    let descriptor: Int32 = path == "-" ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else {
      let cause: String = String(cString: strerror(errno))
      throw CocoaError(
        .fileReadUnknown, userInfo: [NSFilePathErrorKey: path, NSLocalizedDescriptionKey: cause])
    }
    handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: path != "-")
  }

  /// Returns the first ASCII character that is not white space; nil if the first block has none.
  /// Skipping other bytes makes that independent of the encoding.
  mutating func firstCharacter() throws -> UInt8? {
    try read(past: ImportInput.blockBytes)
    return bytes.first { (0x21..<0x80).contains($0) }
  }

  /// True if the input has nothing but white space. Valid after `firstCharacter`.
  var isBlank: Bool {
    bytes.count <= ImportInput.blockBytes
      && ImportInput.utf8(bytes).allSatisfy(" \t\r\n".utf8.contains)
  }

  /// Returns the whole input, converted by `utf8`.
  ///
  /// - Throws: `ImportError` if it has more than `limit` bytes.
  mutating func text(limit: Int) throws -> [UInt8] {
    let size: Int = FileStatus(descriptor: handle.fileDescriptor)?.byteCount ?? 0
    if size <= limit { try read(past: limit) }
    guard max(size, bytes.count) <= limit else { throw ImportError.limit(name, bytes: limit) }
    return ImportInput.utf8(bytes)
  }

  private mutating func read(past count: Int) throws {
    while bytes.count <= count, let block = try handle.read(upToCount: ImportInput.blockBytes),
      !block.isEmpty
    {
      bytes += block
    }
  }

  /// Converts UTF-16 with a byte order mark to UTF-8, and removes the mark. Other bytes stay as they are.
  static func utf8(_ bytes: [UInt8]) -> [UInt8] {
    let text: String? = bytes.hasUTF16Mark ? String(bytes: bytes, encoding: .utf16) : nil
    let converted: [UInt8] = text.map { Array($0.utf8) } ?? bytes
    return converted.starts(with: [0xef, 0xbb, 0xbf]) ? Array(converted[3...]) : converted
  }
}
