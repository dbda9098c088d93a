import ConfigModel

/// Finds the files that look like layers, but are neither published nor ignored by name.
struct UnmappedLayers {
  private let tree: SourceTree
  private let settings: Settings
  /// The directories below the top that have layers, or a file that Spring would load.
  private var directories: Set<ConfigPath> = []
  private var environments = Set(LayerNames.environments)
  /// The first words of the layers' file names, each with its format.
  private var families: Set<[String?]> = []
  private let conventions: Set<Composition.Convention>

  /// Returns paths relative to `root`, sorted.
  static func names(in tree: SourceTree, settings: Settings, plan: CompositionPlan) -> [String] {
    guard !settings.compositions.isEmpty else { return [] }
    let rules = PublishingRules(settings: settings)
    let start: String = settings.path(ofName: "")
    let candidates: [String] = tree.files(below: start).compactMap { file in
      let name = String(decoding: file.path.utf8.dropFirst(start.utf8.count), as: UTF8.self)
      guard plan.users[ExactText(name)] == nil, file.path != Settings.accessFileName,
        !rules.isNamed(file.path),
        rules.name(of: file).flatMap(rules.encoding) == nil,
        rules.rule(for: name).map({ $0.isIgnored && !$0.ignoresTheRest }) != true
      else { return nil }
      return name
    }
    guard !candidates.isEmpty else { return [] }
    let search = UnmappedLayers(in: tree, settings: settings, plan: plan, candidates: candidates)
    return candidates.filter { search.looksLikeLayer($0) && !search.belongsElsewhere($0) }
  }

  private init(in tree: SourceTree, settings: Settings, plan: CompositionPlan, candidates: [String])
  {
    self.tree = tree
    self.settings = settings
    conventions = Set(settings.compositions.compactMap(\.convention))
    let anchors: [String] =
      plan.users.keys.map(\.description)
      + candidates.filter { conventions.contains(.spring) && LayerNames.isSpring($0) }
    directories = Set(anchors.compactMap { ConfigPath(escaped: $0).parent })
    environments.formUnion(plan.documents.compactMap { $0.environment?.lowercased() })
    environments.subtract(["default", "test", "docker"])
    families = Set(
      settings.compositions.flatMap(\.layers).map { Self.family(of: $0.text) }.filter {
        $0[0] != ""
      })
  }

  private static func family(of path: String) -> [String?] {
    let name: String = ConfigPath(escaped: path).lastSegment
    return [
      LayerNames.firstWord(of: name),
      name.hasPrefix(".") ? nil : name.split(separator: ".").last?.lowercased(),
    ]
  }

  private func looksLikeLayer(_ name: String) -> Bool {
    if settings.composition(of: name) != nil || families.contains(Self.family(of: name)) {
      return true
    }
    let isData: Bool =
      [".yaml", ".yml", ".eyaml", ".yaml.gotmpl"].contains { ConfigPath.name(name, endsIn: $0) }
      || conventions.contains(.spring) && name.hasSuffix(".properties")
    guard isData, !conventions.isEmpty, !ConfigPath(escaped: name).lastSegment.hasPrefix(".") else {
      return false
    }
    let parents: [ConfigPath] = Self.parents(of: name)
    if LayerNames.isTypical(name) { return true }
    // A chart's subdirectories also hold data for its templates, such as alerting rules.
    if let defaults: Set<String> = parents.dropFirst().lazy.compactMap({
      topLevelNames(in: "\($0)/values.yaml")
    }).first {
      return topLevelNames(in: name)?.isDisjoint(with: defaults) != true
    }
    return parents.contains(where: directories.contains)
      || parents.count <= 1 && conventions.contains(.spring)
      || name.lowercased().split { !$0.isLetter && !$0.isNumber }.contains {
        environments.contains(String($0))
      }
  }

  /// Returns true for a sample, a Kubernetes manifest, or a file of another tool or source.
  private func belongsElsewhere(_ name: String) -> Bool {
    let isSkipped: Bool = Self.parents(of: name).contains { directory in
      directory.lastSegment.hasPrefix(".")
        || LayerNames.skippedDirectories.contains(directory.lastSegment)
        || tree.file(at: settings.path(ofName: "\(directory)/\(Settings.fileName)")) != nil
    }
    if isSkipped
      || (LayerNames.otherTools + LayerNames.manifests).contains(
        where: ConfigPath(escaped: name).lastSegment.hasPrefix)
    {
      return true
    }
    // A file that can't be read is judged by its name.
    var ignored: [Diagnostic] = []
    let bytes: [UInt8] =
      [0x0a]
      + (tree.file(at: settings.path(ofName: name)).flatMap { FileParser.load($0, &ignored) } ?? [])
    return ["\napiVersion:", "\nkind:"].allSatisfy {
      SourceText.contains(Array($0.utf8), in: bytes)
    }
  }

  /// Returns nil if a file is missing or malformed.
  private func topLevelNames(in name: String) -> Set<String>? {
    tree.file(at: settings.path(ofName: name)).flatMap { readDocuments(of: $0).first }.map {
      Set($0.members.map(\.key))
    }
  }

  private static func parents(of name: String) -> [ConfigPath] {
    Array(sequence(first: ConfigPath(escaped: name), next: \.parent).dropFirst())
  }
}
