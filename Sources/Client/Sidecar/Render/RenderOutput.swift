package import ConfigSyncClient
import Foundation
package import HostSystem
import RecordModel

/// The description of one output: its keys, and how they become bytes.
package struct RenderOutput: Sendable {
  /// The way in which keys become bytes.
  package enum Encoding: Sendable {
    /// The bytes of a single key, unless that is a document. Otherwise the format of the path's extension.
    case automatic
    /// The bytes of a single key.
    case raw
    case format(FileFormat)
    case template(Template)
    /// A directory with a file for each key.
    case directory

    /// The values of `--format`.
    package static let formatNames: [String] = FileFormat.allCases.map(\.rawValue) + ["raw"]

    package init?(format name: String) {
      guard let format: FileFormat = FileFormat(rawValue: name) else {
        guard name == "raw" else { return nil }
        self = .raw
        return
      }
      self = .format(format)
    }
  }

  /// The file or directory; empty for standard output.
  package var path: String
  /// The prefixes, of which later ones override earlier ones. Without a final slash, one also stands for its own key.
  package var prefixes: [String]
  package var encoding: Encoding
  /// The end of the environment variable that gives commands this output's path; nil for its position.
  package var name: String?
  /// True if the prefix was given as a key, so that an indexed list below it is written as a list.
  package var isValue: Bool = false
  package var allowsEmpty: Bool = false
  /// Names of keys and prefixes whose values are strings, whatever their type.
  package var strings: [String] = []
  package var naming: Variables.Naming = Variables.Naming()
  package var access: FileAccess = FileAccess()
  /// The file that the template was read from.
  package var templatePath: String?

  package init(path: String, prefixes: [String], encoding: Encoding = .automatic) {
    self.path = path
    self.prefixes = prefixes
    self.encoding = encoding
  }

  /// A message if no keys could ever be written with this encoding; nil otherwise.
  package var encodingProblem: String? {
    let hasKey: Bool = prefixes.contains { !ExactText($0).isFolder }
    switch encoding {
    case .automatic where !hasKey && FileFormat(file: path) == nil: return RenderOutput.formatHint
    case .raw where !hasKey:
      return "the format raw writes a single key, whose name must not end with '/'"
    default: return nil
    }
  }

  /// True if a key with the value `{}` is written. Otherwise it counts as a prefix whose keys were all removed.
  private var acceptsEmptyMap: Bool {
    if case .raw = encoding { return true }
    return isValue || allowsEmpty
  }

  private static var formatHint: String {
    "pass --template, or --format " + FileFormat.allCases.map(\.rawValue).joined(separator: ", ")
  }

  /// Returns the content of a file output.
  ///
  /// - Parameter all: the keys of all prefixes that the consumer follows.
  /// - Throws: `ConfigRejection`.
  package func bytes(of all: ConfigKeys) throws -> [UInt8] {
    let keys: ConfigKeys = try selection(from: all)
    switch encoding {
    case .template(let template):
      return Array(try template.text(of: keys.singleKey ?? keys.merged(), strings: strings).utf8)
    case .format(let format): return try bytes(of: keys, in: format)
    case .raw, .directory: return try rawBytes(of: keys)
    case .automatic:
      let format: FileFormat? = FileFormat(file: path)
      if let single: ConfigKeys = keys.singleKey, !single.isDocument(convertedTo: format) {
        return try rawBytes(of: keys)
      }
      guard let format else { throw ConfigRejection(RenderOutput.formatHint) }
      return try bytes(of: keys, in: format)
    }
  }

  /// Returns the keys of this output's prefixes.
  package func selection(from all: ConfigKeys) throws -> ConfigKeys {
    let followed: [ConfigKeys] = all.all
    let layers: [ConfigKeys] = try prefixes.map { prefix in
      let folder: ExactText = ExactText(ConfigKeys.folder(prefix))
      var layer: ConfigKeys =
        followed.first { ExactText($0.prefix) == folder } ?? ConfigKeys(prefix: prefix)
      if ExactText(prefix).isFolder { layer.own = nil }
      guard allowsEmpty || layer.count > 0 else { throw ConfigRejection(emptyPrefix: prefix) }
      guard acceptsEmptyMap || !layer.isEmptyMap else {
        throw ConfigRejection(emptyPrefix: layer.prefix)
      }
      return layer
    }
    var keys: ConfigKeys = layers[0]
    keys.others = Array(layers.dropFirst())
    keys.isValue = isValue
    return keys
  }

  /// Returns the output with one of the two contents, depending on its encoding.
  func target(file bytes: [UInt8], directory contents: [FilePath: [UInt8]]) -> any OutputTarget {
    guard case .directory = encoding else {
      return FileTarget(path: path, bytes: bytes, access: access)
    }
    return DirectoryTarget(path: path, contents: contents, access: access)
  }

  /// Returns the output with the content that the keys give it.
  func target(for all: ConfigKeys) throws -> any OutputTarget {
    guard case .directory = encoding else {
      return target(file: try bytes(of: all), directory: [:])
    }
    return target(file: [], directory: try DirectoryContents.files(of: selection(from: all)))
  }

  private func bytes(of keys: ConfigKeys, in format: FileFormat) throws -> [UInt8] {
    var whole: ConfigKeys = keys.singleKey ?? keys.merged()
    // Without a final slash the prefix names a value, which may be a list whether it is indexed or not.
    whole.isValue = prefixes.count == 1 && !ExactText(prefixes[0]).isFolder
    return Array(try format.text(of: whole, strings: strings, naming: naming).utf8)
  }

  private func rawBytes(of keys: ConfigKeys) throws -> [UInt8] {
    let layers: [ConfigKeys] = keys.all
    if let parent: ConfigKeys = layers.first(where: { $0.own == nil && !$0.entries.isEmpty }) {
      throw ConfigRejection(
        "it is a prefix, and the format raw writes one key: use --out-dir or another format",
        key: parent.ownKey)
    }
    guard Set(layers.map(\.ownName)).count == 1 else {
      throw ConfigRejection(
        "the format raw writes one key: for several, use --out-dir or a template")
    }
    return layers.last { $0.own != nil }?.own?.bytes ?? []
  }
}

extension ConfigKeys {
  fileprivate var ownName: ExactText { ExactText(FilePath(ownKey).name) }

  /// True if the only key is `own`, and is an empty map. A string or a raw file with the same bytes is not.
  fileprivate var isEmptyMap: Bool {
    guard entries.isEmpty, let own, own.type == .json, own.bytes == Array("{}".utf8) else {
      return false
    }
    return !FilePath(ownKey).name.contains(".") || FileFormat(file: ownKey) == nil
  }

  /// The last existing key, if all prefixes are single keys with the same last segment; nil otherwise.
  fileprivate var singleKey: ConfigKeys? {
    let layers: [ConfigKeys] = all
    guard layers.allSatisfy({ $0.entries.isEmpty && $0.ownName == ownName }) else { return nil }
    return layers.last { $0.own != nil }
  }

  /// Returns true if the key `own` is a document that has to be converted to `format`.
  ///
  /// A raw file keeps its extension in its key, which identifies it even in a store without type marks.
  fileprivate func isDocument(convertedTo format: FileFormat?) -> Bool {
    guard format != nil, let own, own.type == .json || own.type == .null else { return false }
    return !FilePath(ownKey).name.contains(".") || FileFormat(file: ownKey) != format
  }
}
