import ConfigModel

/// The `sealTo` setting of a rule under `files`. It is kept apart from the rules for publishing, so
/// that neither kind shadows the other.
struct SealingRule: Sendable {
  /// The rule's pattern. Its wildcards also match a leading dot, or a layer such as
  /// `production/.env` would be sealed to the default keys.
  var match: Glob
  /// The path of the public key file, relative to configsync.yaml.
  var keyFile: String
  var place: SourceSpan
}

extension Settings {
  /// The extension that every public key file has, so that no configuration file is taken for one.
  package static let keyFileExtension: String = ".pub"

  /// Returns the path of a public key file without `.` segments; nil if it is absolute, leaves the
  /// source's directory or lacks the extension.
  package static func keyFilePath(from text: String) -> String? {
    let segments: [Substring] = text.split(separator: "/").filter { $0 != "." }
    guard !text.hasPrefix("/"), text.hasSuffix(keyFileExtension), !segments.contains(".."),
      !text.unicodeScalars.contains(where: { $0.value < 0x20 })
    else { return nil }
    return segments.joined(separator: "/")
  }

  /// The public key files that `sealTo` names, sorted.
  package var namedKeyFiles: [String] { Set(sealingRules.map(\.keyFile)).sorted() }

  /// Returns the `sealTo` of the first matching rule that has one; nil if there is none.
  ///
  /// - Parameter path: the path of a configuration file, relative to configsync.yaml.
  package func namedKeyFile(for path: String) -> String? {
    sealingRuleIndices(matching: path).first.map { sealingRules[$0].keyFile }
  }

  func sealingRuleIndices(matching path: String) -> [Int] {
    let start: String = root.isEmpty ? "" : root + "/"
    guard path.utf8.starts(with: start.utf8) else { return [] }
    let name = String(decoding: path.utf8.dropFirst(start.utf8.count), as: UTF8.self)
    return sealingRules.indices.filter { sealingRules[$0].match.matches(name) }
  }
}

extension SettingsReader {
  /// Reads the `sealTo` setting of a rule, if it has one.
  mutating func readSealing(of rule: ConfigValue, matching match: Glob?) {
    guard let value: ConfigValue = rule["sealTo"] else { return }
    guard case .string(let text) = value.content, let keyFile = Settings.keyFilePath(from: text)
    else {
      return invalid(
        value.span, "sealTo must be the path of a .pub file in the repository",
        hint: "write it relative to configsync.yaml, as in 'sealTo: staging.pub'")
    }
    // The caller has reported a missing or malformed pattern.
    guard let match, let pattern = try? Glob(match.pattern, of: .keys) else { return }
    settings.sealingRules.append(
      SealingRule(match: pattern, keyFile: keyFile, place: rule["match"]?.span ?? rule.span))
  }
}
