import ConfigModel
import Jsonnet

/// The Jsonnet sources that a policy gets as its input.
enum PolicyInput {
  static let previous = "configsync:previous"
  static let program = "configsync:policy"

  /// Returns a Jsonnet object with a field for each key, such as `/production/database/pool/size`.
  ///
  /// Hidden fields give the same values as nested objects: `config.production.database.pool.size`.
  /// Values keep their types; a raw file that is not UTF-8 is null, and a secret is `{"$sealed": TYPE}`.
  static func source(of keySpace: KeySpace) -> [UInt8] {
    var bytes = Array("{\n".utf8)
    var root = Folder()
    var visible = Set<[UInt8]>()
    for (path, item) in keySpace.items {
      let value = value(of: item)
      append(path.text, to: &bytes)
      visible.insert(Array(path.text.utf8))
      bytes += ":".utf8
      bytes += value
      bytes += ",\n".utf8
      root.add(value, at: path.segments(below: .root)[...])
    }
    // A key without a slash, as `prefix: ""` allows it, has the same name in both forms.
    for (name, entry) in root.entries
    where name.first != UInt8(ascii: "/") && !visible.contains(name) {
      append(String(decoding: name, as: UTF8.self), to: &bytes)
      bytes += "::".utf8
      entry.append(to: &bytes)
      bytes += ",\n".utf8
    }
    return JsonnetEvaluator.readable(json: bytes + Array("}\n".utf8))
  }

  /// Returns an explanation for the policy's author if the policy could not be called; nil for a
  /// failure inside the policy.
  static func meaning(of failure: JsonnetFailure) -> String? {
    guard failure.places.allSatisfy({ $0.file == program }) else { return nil }
    let message = failure.message
    if message.hasPrefix("only functions can be called") || message.contains("too many args") {
      return "a policy must be a function(config, previous)"
    }
    return nil
  }

  private static func value(of item: KeySpace.Item) -> [UInt8] {
    if let template = item.secret {
      return template.value.replacingSecrets { scalar, span in
        SecretMark.sealed.map(of: scalar.type.rawValue, at: span).content
      }.canonicalJSON(nulls: .kept)
    }
    if item.form == .null { return Array("null".utf8) }
    guard item.form == .text else { return item.value }
    guard let text = String(validating: item.value, as: UTF8.self) else {
      return Array("null".utf8)
    }
    var bytes: [UInt8] = []
    append(text, to: &bytes)
    return bytes
  }

  private static func append(_ text: String, to bytes: inout [UInt8]) {
    bytes += ConfigValue(.string(text), at: SourceSpan(file: "")).canonicalJSON(nulls: .kept)
  }

  /// A folder of keys, as a nested object.
  private struct Folder {
    enum Entry {
      case value([UInt8])
      case folder(Folder)

      func append(to bytes: inout [UInt8]) {
        switch self {
        case .value(let value): bytes += value
        case .folder(let folder):
          bytes += "{".utf8
          for (name, entry) in folder.entries {
            PolicyInput.append(String(decoding: name, as: UTF8.self), to: &bytes)
            bytes += ":".utf8
            entry.append(to: &bytes)
            bytes += ",".utf8
          }
          bytes += "}".utf8
        }
      }
    }

    private(set) var entries: [(name: [UInt8], entry: Entry)] = []

    /// Adds a value at a path of segments.
    ///
    /// - Precondition: keys are added in the order of their bytes, so that the keys of a folder are
    ///   adjacent.
    mutating func add(_ value: [UInt8], at segments: ArraySlice<String>) {
      guard let first = segments.first else { return }
      let name = Array(PolicyInput.unescaped(first).utf8)
      guard segments.count > 1 else {
        entries.append((name, .value(value)))
        return
      }
      if entries.last?.name != name { entries.append((name, .folder(Folder()))) }
      let place = entries.count - 1
      guard case .folder(var folder) = entries[place].entry else { return }
      // Taking the folder out of `entries` first avoids a copy of it.
      entries[place].entry = .value([])
      folder.add(value, at: segments.dropFirst())
      entries[place].entry = .folder(folder)
    }
  }

  /// Returns the segment without its escapes, as the configuration file spells it.
  private static func unescaped(_ segment: String) -> String {
    ConfigPath.unescape(segment) ?? segment
  }
}
