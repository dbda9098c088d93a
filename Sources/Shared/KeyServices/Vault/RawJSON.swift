import Foundation

/// A JSON value as it was written. Decoding would round a long number, and turn `1.10` into `1.1`.
struct RawJSON {
  private let bytes: ArraySlice<UInt8>

  /// Returns nil unless `document` is a valid JSON object.
  init?(_ document: Data) {
    struct Object: Decodable {
      enum CodingKeys: CodingKey {}
      init(from decoder: any Decoder) throws { _ = try decoder.container(keyedBy: CodingKeys.self) }
    }
    guard (try? JSONDecoder().decode(Object.self, from: document)) != nil else { return nil }
    self.init(trimming: ArraySlice(document))
  }

  private init(trimming bytes: ArraySlice<UInt8>) {
    var trimmed: ArraySlice<UInt8> = bytes.drop { $0 <= 0x20 }
    while let last: UInt8 = trimmed.last, last <= 0x20 { trimmed.removeLast() }
    self.bytes = trimmed
  }

  /// The content of a string, or the JSON of any other value; nil for null.
  var text: String? {
    if bytes.first == UInt8(ascii: "\"") {
      return try? JSONDecoder().decode(String.self, from: Data(bytes))
    }
    return bytes.elementsEqual("null".utf8) ? nil : String(decoding: bytes, as: UTF8.self)
  }

  /// The members of an object; nil for any other value.
  var members: [String: RawJSON]? {
    guard bytes.first == UInt8(ascii: "{") else { return nil }
    var members: [String: RawJSON] = [:]
    var name: String?
    var start: Int = bytes.startIndex + 1
    var depth: Int = 0
    var isInString: Bool = false
    var isEscaped: Bool = false
    for index in bytes.indices.dropFirst() {
      switch (Unicode.Scalar(bytes[index]), isInString) {
      case (_, true) where isEscaped: isEscaped = false
      case ("\\", true): isEscaped = true
      case ("\"", _): isInString.toggle()
      case ("{", false), ("[", false): depth += 1
      case ("}", false) where depth > 0, ("]", false): depth -= 1
      case (":", false) where depth == 0:
        name = RawJSON(trimming: bytes[start..<index]).text
        start = index + 1
      case (",", false) where depth == 0, ("}", false):
        if let name { members[name] = RawJSON(trimming: bytes[start..<index]) }
        name = nil
        start = index + 1
      default: break
      }
    }
    return members
  }
}
