import CWebFiles
import CZlib
import Crypto
import GRPCServer
import NIOHTTP1

/// A file of the folder `Web/`, which the program contains.
struct WebFile: Sendable {
  private static let types = [
    "html": "text/html", "css": "text/css", "js": "text/javascript", "svg": "image/svg+xml",
  ]

  /// All files by their paths, each with a slash before it.
  static let all = Dictionary(
    uniqueKeysWithValues: (0..<cwebfiles_count()).map { index in
      let file = cwebfiles_at(index)
      let path = "/" + String(cString: file.path)
      return (path, WebFile(path, Array(UnsafeBufferPointer(start: file.bytes, count: file.count))))
    })

  let bytes: [UInt8]
  /// The file as it is served.
  let body: [UInt8]
  let deflated: [UInt8]
  private let type: String
  private let tag: String

  private init(_ path: String, _ bytes: [UInt8]) {
    self.bytes = bytes
    body = path.hasSuffix(".js") ? WebFile.withoutAnnotations(script: bytes) : bytes
    type =
      (WebFile.types[String(path.split(separator: ".").last ?? "")] ?? "text/plain")
      + "; charset=utf-8"
    tag = "W/\"\(String(base64URL: SHA256.hash(data: body)))\""
    var size = compressBound(uLong(body.count))
    var packed = [UInt8](repeating: 0, count: Int(size))
    let result = compress2(&packed, &size, body, uLong(body.count), Z_BEST_COMPRESSION)
    precondition(result == Z_OK, "a file fits zlib's bound")
    deflated = Array(packed[..<Int(size)])
  }

  /// Empties JSDoc blocks, and lines that only have a comment or annotate types for the checker. The other lines keep their numbers.
  static func withoutAnnotations(script: [UInt8]) -> [UInt8] {
    var isInBlock: Bool = false
    let lines: [String] = String(decoding: script, as: UTF8.self)
      .split(separator: "\n", omittingEmptySubsequences: false).map { line in
        let text: Substring = line.drop { $0 == " " }
        if isInBlock || text == "/**" {
          isInBlock = !text.hasSuffix("*/")
          return ""
        }
        let isAnnotation: Bool =
          text.hasPrefix("/** ") && text.hasSuffix("*/") && !text.dropLast().contains("*/")
        return isAnnotation || text.hasPrefix("// ") ? "" : String(line)
      }
    return Array(lines.joined(separator: "\n").utf8)
  }

  func reply(to request: HTTPRequest) -> Reply {
    var headers: HTTPHeaders = [
      "content-type": type, "etag": tag, "cache-control": "no-cache", "vary": "accept-encoding",
    ]
    if request.headers["if-none-match"] == [tag] {
      return Reply(status: .notModified, headers: headers)
    }
    guard request.headers[canonicalForm: "accept-encoding"].contains("deflate") else {
      return Reply(headers: headers, body: body)
    }
    headers.add(name: "content-encoding", value: "deflate")
    return Reply(headers: headers, body: deflated)
  }
}
