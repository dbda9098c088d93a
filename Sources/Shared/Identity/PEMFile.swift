import Foundation

/// The blocks of a PEM file (RFC 7468). Text between blocks, CRLF and byte order marks are ignored.
struct PEMFile {
  struct Block {
    let label: String
    let der: [UInt8]
  }

  private static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]
  private static let dashes: [UInt8] = Array("-----".utf8)

  private(set) var blocks: [Block] = []
  /// The number of blocks that are truncated or not valid base64.
  private(set) var corruptCount: Int = 0

  init(_ bytes: [UInt8]) {
    var open: (label: String, start: Int)?
    for var line in bytes.split(separator: UInt8(ascii: "\n")) {
      // `cat` leaves the mark of each file that it joins.
      if line.starts(with: PEMFile.byteOrderMark) { line = line.dropFirst(3) }
      guard line.starts(with: PEMFile.dashes) else { continue }
      let marker: String = String(decoding: line, as: UTF8.self)
        .trimmingCharacters(in: .whitespacesAndNewlines)
      if marker.hasPrefix("-----BEGIN ") {
        if open != nil { corruptCount += 1 }
        open = (String(marker.dropFirst(11).dropLast(5)), line.endIndex)
      } else if marker.hasPrefix("-----END ") {
        if let open, marker == "-----END \(open.label)-----",
          let der: [UInt8] = PEMFile.decode(bytes[open.start..<line.startIndex])
        {
          blocks.append(Block(label: open.label, der: der))
        } else {
          corruptCount += 1
        }
        open = nil
      }
    }
    if open != nil { corruptCount += 1 }
  }

  private static func decode(_ body: ArraySlice<UInt8>) -> [UInt8]? {
    // Header lines, such as `Proc-Type: …`, precede the data.
    let colon: Int? = body.lastIndex(of: UInt8(ascii: ":"))
    let encoded: ArraySlice<UInt8> = colon.map { body[$0...].drop { $0 != 10 } } ?? body
    return Data(base64Encoded: Data(encoded.filter { $0 > UInt8(ascii: " ") })).map(Array.init)
  }
}
