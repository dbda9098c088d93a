import Foundation
import RecordModel

/// The functions of a template that rewrite a string. They work in chunks, so that a limit or a
/// cancellation stops them early.
enum TemplateEscape {
  case json, shell, url, base64
  /// Puts spaces before each line that is not empty.
  case indent(columns: Int)

  /// A multiple of 3, so that base64 pads only the last chunk.
  private static let chunkBytes: Int = 3 << 12

  /// - Precondition: the bytes are UTF-8, except for `url` and `base64`.
  func append(_ bytes: [UInt8], to output: inout [UInt8], _ budget: TemplateBudget) throws {
    output += quote.utf8
    var start: Int = 0
    while start < bytes.count {
      var end: Int = min(start + TemplateEscape.chunkBytes, bytes.count)
      // A chunk of text ends between two characters.
      while !quote.isEmpty, end < bytes.count, UTF8.isContinuation(bytes[end]) { end += 1 }
      let before: Int = output.count
      append(start..<end, of: bytes, to: &output)
      try budget.spend(bytes: output.count - before)
      try budget.check(size: output.count)
      start = end
    }
    output += quote.utf8
  }

  private var quote: String {
    switch self {
    case .json: "\""
    case .shell: "'"
    case .url, .base64, .indent: ""
    }
  }

  private func append(_ range: Range<Int>, of bytes: [UInt8], to output: inout [UInt8]) {
    let chunk: ArraySlice<UInt8> = bytes[range]
    switch self {
    case .json:
      output += Quoting.double(String(decoding: chunk, as: UTF8.self)).utf8.dropFirst().dropLast()
    case .shell:
      output += Quoting.shell(String(decoding: chunk, as: UTF8.self)).utf8.dropFirst().dropLast()
    case .url: output += Quoting.url(chunk)
    case .base64: output += Data(chunk).base64EncodedData()
    case .indent(let columns):
      for index in range {
        let isLineStart: Bool = index == 0 || bytes[index - 1] == UInt8(ascii: "\n")
        if isLineStart, !"\r\n".utf8.contains(bytes[index]) {
          output += repeatElement(UInt8(ascii: " "), count: columns)
        }
        output.append(bytes[index])
      }
    }
  }
}
