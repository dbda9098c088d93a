import BinaryCoding
public import ConfigModel

/// A reader of the marked values of one file. It needs no key: it checks their form and their place.
struct SecretReader {
  private let file: String
  private let format: FileParser.Format
  private let settings: Settings
  private(set) var diagnostics: [Diagnostic] = []
  /// The sealed values that were found at their own place. A later alias of YAML may repeat one.
  private var bound: Set<SecretScalar.Part> = []

  init(_ file: String, _ format: FileParser.Format, _ settings: Settings) {
    (self.file, self.format, self.settings) = (file, format, settings)
  }

  /// Returns true if a value has something that `read` would convert or report.
  func isNeeded(for value: ConfigValue) -> Bool {
    if SecretMark.of(value, in: format) != nil { return true }
    switch value.content {
    case .secret: return true
    case .string(let text): return hasStraySecret(text)
    case .sequence(let items): return items.contains(where: isNeeded)
    case .map(let members): return members.contains { isNeeded(for: $0.value) }
    case .null, .boolean, .number: return false
    }
  }

  /// Returns the value with a secret in the place of each marked value.
  mutating func read(_ value: ConfigValue, at path: [String]) -> ConfigValue {
    guard let (mark, text) = SecretMark.of(value, in: format) else {
      if case .string(let text) = value.content, hasStraySecret(text) {
        report(SecretReader.unmarked(at: value.span))
      }
      return value.mappingChildren { read($1, at: path + [$0]) }
    }
    // A malformed secret has no parts, and stays a secret so that no other finding quotes it.
    var scalar = SecretScalar(.string, parts: [])
    if mark == .from, let reference = text.flatMap(ExternalSecret.init) {
      scalar.parts = [.secret(.external(reference), value.span)]
    } else if mark == .sealed,
      let sealed = text.flatMap({ SealedValue($0.hasSuffix("\n") ? String($0.dropLast()) : $0) })
    {
      scalar = SecretScalar(sealed.type, parts: [.secret(.sealed(sealed), value.span)])
      checkBinding(of: sealed, at: path, value.span)
    } else {
      report(mark.malformed(at: value.span))
    }
    return ConfigValue(.secret(scalar), at: value.span)
  }

  private mutating func checkBinding(of sealed: SealedValue, at path: [String], _ span: SourceSpan)
  {
    let here = settings.binding(sealed.binding.scope, file: file, path: path)
    let part = SecretScalar.Part.secret(.sealed(sealed), span)
    if here == sealed.binding { bound.insert(part) }
    guard !bound.contains(part) else { return }
    report(
      Diagnostic(
        .secretMoved, at: span,
        "the value was sealed for \(oneLine(sealed.binding.description)), and can't be "
          + "decrypted for \(here)",
        hint:
          JsonnetStage.isJsonnet(file)
          ? "seal it again with 'configsync secret seal FILE KEY --print'"
          : "seal it again with 'configsync secret seal \(file) PATH' or, if you have the private key, "
            + "run 'configsync secret rebind \(file)'"
      ))
  }

  private mutating func report(_ finding: Diagnostic) {
    if diagnostics.count < CompilerLimits.diagnosticsPerFile { diagnostics.append(finding) }
  }

  /// Returns true if a text has a sealed value in it, or a `!from` that a variable of a .env file has put there.
  private func hasStraySecret(_ text: String) -> Bool {
    SecretReader.hasCiphertext(text.utf8)
      || format == .env && text.contains("from")
        && text.contains(/(?:!from\s+|"\$from"\s*:\s*")(?:file|vault):/)
  }

  /// Returns true if the text of a sealed value is among the bytes.
  static func hasCiphertext(_ bytes: some Collection<UInt8>) -> Bool {
    guard bytes.count > SealedValue.shortestPayload else { return false }
    let hasMark: Bool? = bytes.withContiguousStorageIfAvailable {
      UnsafeRawBufferPointer($0).contains(sequence: sealedMark)
    }
    return hasMark != false && !SealedValue.ranges(in: Array(bytes)).isEmpty
  }

  private static let sealedMark: [UInt8] = Array(SealedValue.mark.utf8)

  static func unmarked(at span: SourceSpan) -> Diagnostic {
    Diagnostic(
      .secretMalformed, at: span,
      "a secret is embedded in a string, and would be published without being resolved",
      hint:
        "write '!sealed TEXT' without quotes, or {\"$sealed\": \"TEXT\"}, in a file that is not raw. "
        + "To embed it in a longer string, use a reference such as ${./NAME}")
  }
}

extension Settings {
  /// Returns the binding of a value at a path of keys in a file.
  public func binding(_ scope: SecretBinding.Scope, file: String, path: [String]) -> SecretBinding {
    switch scope {
    case .source: return SecretBinding(scope, repository: name)
    case .namespace:
      let depth = root.isEmpty ? 1 : ConfigPath.segments(of: root).count + 1
      let folder = ConfigPath.segments(of: file).dropLast().prefix(depth)
      return SecretBinding(scope, repository: name, file: folder.joined(separator: "/"))
    case .value:
      return SecretBinding(
        scope, repository: name, file: file,
        path: boundPath(path, in: file).map(ConfigPath.escape).joined(separator: "/"))
    }
  }

  /// Returns the path that a sealed value is bound to. That of a property depends only on its
  /// name, so the value still opens if another line changes how the name nests.
  private func boundPath(_ path: [String], in file: String) -> [String] {
    let rules: PublishingRules = PublishingRules(settings: self)
    // The first document's secrets stay valid when a second one is added.
    if path.first == "0",
      rules.rule(for: rules.name(ofPath: file) ?? file)?.reading.documents == .layered
    {
      return Array(path.dropFirst())
    }
    guard path.contains(where: { $0.contains(".") }),
      rules.rule(for: rules.name(ofPath: file) ?? file)?.reading.syntax == .properties
    else { return path }
    return path.flatMap {
      $0.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
    }
  }
}
