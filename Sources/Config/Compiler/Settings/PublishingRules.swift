import ConfigModel

/// The rules that decide by a file's name alone whether and how the file is published.
struct PublishingRules {
  let settings: Settings

  /// Returns the path relative to `root`, or nil if the file is never published.
  func name(of file: SourceTree.File) -> String? { name(ofPath: file.path) }

  func name(ofPath path: String) -> String? {
    var name = path
    if !settings.root.isEmpty {
      guard name.utf8.starts(with: (settings.root + "/").utf8) else { return nil }
      name = String(decoding: name.utf8.dropFirst(settings.root.utf8.count + 1), as: UTF8.self)
    }
    guard path != Settings.fileName, path != Settings.accessFileName, !isNamed(path),
      !ConfigPath.segments(of: name).contains(where: { $0.utf8.first == UInt8(ascii: ".") })
        || settings.composition(of: name) != nil
    else { return nil }
    return name
  }

  /// Returns whether configsync.yaml uses the file as a policy, a schema or a public key file, so
  /// that it is not published.
  func isNamed(_ path: String) -> Bool {
    isPolicy(path) || settings.sealingRules.contains { $0.keyFile == path }
      || settings.files.contains { $0.schema?.target == .file(ConfigPath(escaped: path)) }
  }

  func isPolicy(_ path: String) -> Bool {
    JsonnetStage.isJsonnet(path) && settings.policies.contains { $0.pattern.matches(path) }
  }

  /// Number of characters in all patterns together. Each path may be compared with all of them.
  var patternLength: Int {
    settings.files.reduce(0) { $0 + $1.match.length }
      + settings.policies.reduce(0) { $0 + $1.pattern.length }
      + settings.compositions.flatMap(\.layers).reduce(0) { $0 + $1.text.utf8.count }
  }

  /// Returns the index of the rule that says how a file is published.
  func ruleIndex(for name: String) -> Int? {
    settings.files.firstIndex {
      !(settings.enforcesSchemas && $0.hasOnlySchema) && $0.match.matches(name)
    }
  }

  func rule(for name: String) -> Settings.FileRule? {
    var rule: Settings.FileRule? = ruleIndex(for: name).map { settings.files[$0] }
    if let composition: Composition = settings.composition(of: name) {
      if rule?.ignoresTheRest != false {
        rule = Glob.everything.map { Settings.FileRule(match: $0, place: composition.span) }
      }
      rule?.reading.follow(composition.convention, for: name)
      rule?.reading.keepsInterpolation = composition.keepsInterpolation
    }
    return rule
  }

  /// Returns the schemas of all rules that match. Without `schemas: enforce`, only that of the first rule is binding.
  func schemas(for name: String) -> [NamedSchema] {
    if let trial: Settings.FileRule = settings.trialRule, trial.match.matches(name) {
      return [trial.schema].compactMap(\.self)
    }
    var found: [NamedSchema] = []
    var isFirst: Bool = true
    for rule in settings.files where (isFirst || rule.schema != nil) && rule.match.matches(name) {
      if var schema: NamedSchema = rule.schema {
        schema.enforcement = settings.enforcesSchemas ? .all : isFirst ? .asWritten : .none
        found.append(schema)
      }
      isFirst = false
    }
    return found
  }

  /// Returns the schemas of a file: those of the rules, and the one that it names itself.
  func schemas(of file: PublishedFile, _ parsed: ParsedFile) -> [NamedSchema] {
    guard var own: NamedSchema = parsed.schema else { return file.schemas.unique() }
    if settings.enforcesSchemas {
      own.enforcement = .all
    } else if file.schemas.contains(where: { $0.enforcement != .none }) {
      own.enforcement = .none
    }
    return (file.schemas + [own]).unique()
  }

  func isPublished(_ path: String) -> Bool { name(ofPath: path).flatMap(encoding) != nil }

  /// Returns how the file is published, or nil if it is not published.
  func encoding(of name: String) -> Settings.Encoding? { encoding(of: name, by: rule(for: name)) }

  /// - Parameter rule: the rule for `name`, from `rule(for:)`.
  func encoding(of name: String, by rule: Settings.FileRule?) -> Settings.Encoding? {
    if rule?.isIgnored == true { return nil }
    if ConfigPath.name(name, endsIn: ".libsonnet") || PolicyTests.isTest(name) { return nil }
    if rule?.encoding == .raw { return .raw }
    // If the rule says leaf or document, `FileReader` reports that the file has no known syntax.
    guard isStructured(name, by: rule) else {
      return rule?.encoding
    }
    return rule?.encoding ?? settings.encoding
  }

  /// Returns whether a file of this name is to be published. Its path may still be unfit for a key.
  func isWanted(_ name: String, by rule: Settings.FileRule?) -> Bool {
    isStructured(name, by: rule) || rule != nil
  }

  private func isStructured(_ name: String, by rule: Settings.FileRule?) -> Bool {
    rule?.reading.syntax != nil || FileParser.format(of: name) != nil
      || JsonnetStage.isJsonnet(name)
  }
}

extension Glob {
  static let everything: Glob? = try? Glob("**")
}

extension Settings.FileRule {
  /// True for the rule that ignores all other files. It spares the layers of `compose`.
  var ignoresTheRest: Bool { isIgnored && match.pattern == "**" }
}

extension FileReading {
  fileprivate mutating func follow(_ convention: Composition.Convention?, for name: String) {
    self.convention = convention
    if syntax == nil, let last = ConfigPath.segments(of: name).last,
      last == ".env" || last.hasPrefix(".env.")
    {
      syntax = .env
    }
    guard convention == .spring else { return }
    if syntax == nil, name.hasSuffix(".properties") {
      syntax = .properties
      lines.duplicates = .last
    }
    if syntax ?? FileParser.format(of: name) == .yaml { documents = .layered }
  }
}

extension [NamedSchema] {
  /// Returns the schemas in the same order, but each target only once, with its strictest enforcement.
  func unique() -> [NamedSchema] {
    guard count > 1 else { return self }
    return reduce(into: []) { result, schema in
      guard let known: Int = result.firstIndex(where: { $0.target == schema.target }) else {
        return result.append(schema)
      }
      if result[known].enforcement < schema.enforcement { result[known] = schema }
    }
  }
}
