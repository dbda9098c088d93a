import Compiler
import ConfigModel
import Foundation

/// Prints a value as one JSON document with sorted keys.
func printJSON(_ value: some Encodable) throws {
  let encoder = JSONEncoder()
  encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes, .prettyPrinted]
  print(String(decoding: try encoder.encode(value), as: UTF8.self))
}

/// Prints a value as JSON on one line, for output without an end.
func printJSONLine(_ value: some Encodable) throws {
  let encoder = JSONEncoder()
  encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
  print(String(decoding: try encoder.encode(value), as: UTF8.self))
}

/// A value in JSON output: a string, or `{"base64": …}` if the bytes are not UTF-8.
struct PrintedValue: Encodable {
  private enum CodingKeys: String, CodingKey { case base64 }
  let bytes: [UInt8]

  init(_ value: VisibleValue) { bytes = value.bytes }

  /// Creates the answer to a read of the store, whose permissions decide what it contains.
  init(read bytes: [UInt8]) { self.bytes = bytes }

  func encode(to encoder: any Encoder) throws {
    if let text = String(validating: bytes, as: UTF8.self) {
      var container = encoder.singleValueContainer()
      try container.encode(text)
    } else {
      var container = encoder.container(keyedBy: CodingKeys.self)
      try container.encode(Data(bytes).base64EncodedString(), forKey: .base64)
    }
  }
}

/// Prints keys with their values and types as one JSON object, sorted by the bytes of the keys.
///
/// A dictionary is not used because Swift treats canonically equivalent strings as equal, and would
/// merge keys whose bytes differ.
func printKeys(_ items: [(key: String, value: [UInt8], type: String)]) {
  let span = SourceSpan(file: "")
  let members = items.map { key, value, _ in
    let text = String(validating: value, as: UTF8.self)
    let content: ConfigValue.Content =
      if let text {
        .string(text)
      } else {
        .map([
          ConfigValue.Member(
            key: "base64", keySpan: span,
            value: ConfigValue(.string(Data(value).base64EncodedString()), at: span))
        ])
      }
    return ConfigValue.Member(key: key, keySpan: span, value: ConfigValue(content, at: span))
  }
  let keys = ConfigValue.Member(
    key: "keys", keySpan: span, value: ConfigValue(.map(members), at: span))
  let kinds: [ConfigValue.Member] = items.map { key, _, type in
    ConfigValue.Member(
      key: key, keySpan: span, value: ConfigValue(.string(type), at: span))
  }
  let types = ConfigValue.Member(
    key: "types", keySpan: span, value: ConfigValue(.map(kinds), at: span))
  let document = ConfigValue(.map([keys, types]), at: span).canonicalJSON(nulls: .kept)
  print(String(decoding: document, as: UTF8.self))
}

func printable(_ bytes: [UInt8]) -> String { TerminalText.lines(bytes) }
func printableLine(_ text: String) -> String { TerminalText.line(text) }
func printableLine(_ bytes: [UInt8]) -> String { TerminalText.line(bytes) }

/// Returns a value for a list of keys: its first line, and how many lines there are.
func firstLine(of value: [UInt8]) -> String {
  let text = printable(value)
  let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
  let count = lines.count - (lines.last?.isEmpty == true ? 1 : 0)
  return count > 1 ? "\(lines[0]) … (\(count) lines)" : text.filter { $0 != "\n" }
}

/// Returns how long ago a time was, such as `12s ago`; the time itself if it can't be read.
func ago(_ time: String, now: Date = Date()) -> String {
  guard let date = try? Date(time, strategy: .iso8601) else { return time }
  let seconds = max(0, Int(now.timeIntervalSince(date)))
  return switch seconds {
  case ..<120: "\(seconds)s ago"
  case ..<7200: "\(seconds / 60)m ago"
  case ..<172_800: "\(seconds / 3600)h ago"
  default: "\(seconds / 86_400) days ago"
  }
}

/// Returns a time in UTC, in the format of RFC 3339; the text itself if it is no time.
func utc(_ time: String) -> String {
  (try? Date(time, strategy: .iso8601))?.formatted(.iso8601) ?? time
}
