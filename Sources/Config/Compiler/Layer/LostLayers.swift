import ConfigModel
import Jsonnet

/// The layers that a change removes or empties while other layers remain. Services would get the
/// inherited values instead, such as a chart's defaults.
struct LostLayers {
  private struct Loss {
    /// The file or directory.
    let path: String
    /// The document or namespace that had the layer.
    let key: ConfigPath
    /// True if the directory remains, but the namespace no longer lists it.
    var isUnlisted: Bool = false
  }

  private let settings: Settings
  private let changes: [ConfigPath: SourceTree.Difference]
  private var losses: [Loss] = []
  private let code: DiagnosticCode

  /// Finds the files of `compose`, and the whole directories of `layers`.
  ///
  /// - Parameter settings: those of the new tree.
  /// - Complexity: O(*m*) in changed files, unless one of them publishes nothing.
  init(in new: SourceTree, since old: SourceTree, settings: Settings, cache: CompileCache) {
    self.settings = settings
    code = .composeRemoved
    let differences: [SourceTree.Difference] = new.differences(from: old)
    changes = Dictionary(
      uniqueKeysWithValues: differences.map { (ConfigPath(escaped: $0.path), $0) })
    let compiler = UnitCompiler(new, settings, cache, by: JsonnetDeadline())
    let rules = PublishingRules(settings: settings)
    func layer(at path: String) -> String? {
      rules.name(ofPath: path).flatMap { settings.composition(of: $0) == nil ? nil : $0 }
    }
    var lost: [(name: String, path: String)] = differences.compactMap { difference in
      guard difference.old != nil, let name: String = layer(at: difference.path),
        difference.new.map(compiler.isEmpty) ?? true
      else { return nil }
      return (name, difference.path)
    }
    let mayAffectLinks: Bool =
      !settings.compositions.isEmpty
      && differences.contains { $0.old != nil && $0.new.map(compiler.publishesNothing) == true }
    for link in mayAffectLinks ? new.files.filter({ $0.kind == .symlink }) : [] {
      guard let name: String = layer(at: link.path),
        let target: SourceTree.File = new.target(of: link),
        changes[ConfigPath(escaped: target.path)]?.old != nil, compiler.isEmpty(link)
      else { continue }
      lost.append((name, target.path))
    }
    if !lost.isEmpty {
      let plan = CompositionPlan(settings, in: old)
      for (name, path) in lost {
        for document in (plan.users[ExactText(name)] ?? []).map({ plan.documents[$0] })
        where document.files.contains(where: {
          $0 != name && new.file(at: settings.path(ofName: $0)) != nil
        }) {
          losses.append(Loss(path: path, key: document.path(under: settings.prefix)))
        }
      }
    }
    if changes[ConfigPath(escaped: Settings.fileName)] != nil,
      let before: Settings = readSettings(old)
    {
      losses += Self.unmapped(
        in: new, by: settings, since: CompositionPlan(before, in: old), of: before)
    }
    for namespace in settings.layers where !namespace.layers.isEmpty {
      let directory: String = settings.path(ofName: namespace.namespace + "/")
      let emptied: [SourceTree.Difference] = differences.filter {
        $0.old != nil && $0.path.utf8.starts(with: directory.utf8)
          && ($0.new.map(compiler.isEmpty) ?? true)
      }
      guard !emptied.isEmpty, new.files(below: directory).allSatisfy(compiler.isEmpty) else {
        continue
      }
      losses += emptied.map {
        Loss(path: $0.path, key: settings.prefix.appending(namespace.namespace))
      }
    }
  }

  /// Finds the single files of `layers`, and the directories that a namespace no longer lists.
  init(filesIn new: SourceTree, since old: SourceTree, settings: Settings, cache: CompileCache) {
    self.settings = settings
    code = .layerRemoved
    let differences: [SourceTree.Difference] = new.differences(from: old)
    changes = Dictionary(
      uniqueKeysWithValues: differences.map { (ConfigPath(escaped: $0.path), $0) })
    let compiler = UnitCompiler(new, settings, cache.unfiltered, by: JsonnetDeadline())
    losses = differences.filter { $0.old != nil }.flatMap {
      Self.losses(ofFile: $0, in: new, compiler: compiler)
    }
    guard changes[ConfigPath(escaped: Settings.fileName)] != nil,
      let before: Settings = readSettings(old)
    else { return }
    for namespace in before.layers {
      let listed: [String]? = settings.layers.first { $0.namespace == namespace.namespace }?
        .directories
      // Without an entry and without files, the namespace was retired.
      guard listed != nil || new.hasFiles(below: settings.path(ofName: namespace.namespace + "/"))
      else { continue }
      losses += namespace.layers.filter { listed?.contains($0.directory) != true }.map {
        Loss(
          path: before.path(ofName: $0.directory + "/"),
          key: settings.prefix.appending(namespace.namespace), isUnlisted: true)
      }
    }
  }

  /// Returns the documents under `layers` that lose a file, and keep one in another layer.
  private static func losses(
    ofFile difference: SourceTree.Difference, in tree: SourceTree, compiler: UnitCompiler
  ) -> [Loss] {
    let settings: Settings = compiler.settings
    guard let name: String = PublishingRules(settings: settings).name(ofPath: difference.path),
      settings.composition(of: name) == nil,
      let own: String = LayerDirectories(settings.layers).directory(of: name),
      difference.new.map(compiler.isEmpty) ?? true
    else { return [] }
    let stacks = LayerStacks(of: tree, settings: settings, plan: CompositionPlan())
    let namespaces: [Settings.NamespaceLayers] = settings.layers.filter {
      $0.directories.contains(own)
    }
    return zip(namespaces, compiler.keys(ofFile: difference.path)).compactMap { namespace, key in
      let hasOthers: Bool = namespace.directories.contains {
        $0 != own && !stacks.files(in: $0, mergedWith: name).isEmpty
      }
      return hasOthers ? Loss(path: difference.path, key: key) : nil
    }
  }

  /// Returns the layers whose files and documents remain, but that the settings no longer connect.
  private static func unmapped(
    in tree: SourceTree, by settings: Settings, since old: CompositionPlan, of before: Settings
  ) -> [Loss] {
    let layers: [ConfigPath: [String]] = Dictionary(
      CompositionPlan(settings, in: tree).documents.map {
        ($0.path(under: settings.prefix), $0.files.map(settings.path))
      }, uniquingKeysWith: +)
    return old.documents.flatMap { document -> [Loss] in
      let key: ConfigPath = document.path(under: before.prefix)
      return document.files.map(before.path).filter {
        layers[key]?.contains($0) == false && tree.file(at: $0) != nil
      }.map { Loss(path: $0, key: key) }
    }
  }

  /// Returns a diagnostic for each lost layer that changes values.
  func diagnostics(from old: KeySpace, to new: KeySpace, severity: Diagnostic.Severity)
    -> [Diagnostic]
  {
    guard !losses.isEmpty else { return [] }
    let changed = SortedMap<ConfigPath, KeySpaceDiff.Change>(
      KeySpaceDiff(from: old, to: new).changes.filter { !settings.delegated.contains($0.key) }.map {
        (key: $0.key, value: $0)
      })
    var found: [Diagnostic] = []
    var reported: Set<String> = []
    for loss in losses
    where found.count < CompilerLimits.diagnosticsPerFile
      && (loss.isUnlisted || !reported.contains(loss.path))
    {
      var elements = changed.elements(from: loss.key.appending(""))
      var inside: [KeySpaceDiff.Change] = [changed[loss.key]].compactMap(\.self)
      while let next = elements.next(), next.key.isInside(loss.key) { inside.append(next.value) }
      let keys: [String] = inside.filter { isCaused($0, by: loss) }.map(\.key.text)
      guard !keys.isEmpty else { continue }
      guard !loss.isUnlisted else {
        found.append(
          Diagnostic(
            code, severity, at: place(of: loss.key), key: loss.key,
            "without the layer '\(loss.path)', which is no longer listed, these keys change: "
              + shortList(of: keys, limit: 3),
            hint: "list the layer again; " + Waiver.prune.advice))
        continue
      }
      reported.insert(loss.path)
      let verb: String =
        changes[ConfigPath(escaped: loss.path)]?.new == nil ? "removing" : "emptying"
      found.append(
        Diagnostic(
          code, severity, at: SourceSpan(file: loss.path), key: loss.key,
          "\(verb) this layer changes " + shortList(of: keys, limit: 3),
          hint: "restore the layer; " + retirement(of: loss) + Waiver.prune.advice))
    }
    return found
  }

  /// A namespace that has lost all its files stays, with the values of its layers.
  private func retirement(of loss: Loss) -> String {
    guard let namespace: String = settings.layers(of: loss.key)?.namespace,
      loss.key == settings.prefix.appending(namespace)
    else { return "" }
    return "to retire '\(namespace)', also remove it from 'layers'; "
  }

  private func place(of namespace: ConfigPath) -> SourceSpan {
    settings.layers.first { settings.prefix.appending($0.namespace) == namespace }?.layers.last?
      .span
      ?? SourceSpan(file: Settings.fileName)
  }

  private func isCaused(_ change: KeySpaceDiff.Change, by loss: Loss) -> Bool {
    let source: SourceTree.Difference? = change.new.flatMap {
      changes[ConfigPath(escaped: $0.origin.file)]
    }
    // The value has moved to a new file, which its author has written.
    if let source, source.old == nil { return false }
    guard let origin: String = change.old?.origin.file else { return source == nil }
    let isFromLayer: Bool =
      loss.isUnlisted ? origin.utf8.starts(with: loss.path.utf8) : origin == loss.path
    return isFromLayer || source == nil && changes[ConfigPath(escaped: origin)] == nil
  }
}

extension UnitCompiler {
  fileprivate func publishesNothing(_ file: SourceTree.File) -> Bool {
    var known: [Diagnostic] = []
    return published(file, &known) == nil || isEmpty(file)
  }

  /// Returns true if a layer's file has no values.
  fileprivate func isEmpty(_ file: SourceTree.File) -> Bool {
    // The compilation has reported these.
    var known: [Diagnostic] = []
    return switch published(file, &known).map(parse)?.content {
    case .nothing: true
    case .value(let value): value.isNull || value.content == .map([])
    case .raw, .documents, nil: false
    }
  }
}
