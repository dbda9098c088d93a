import ConfigModel
import Jsonnet

/// The layers that a change removes while others remain. Services would get the inherited values instead, such as a
/// chart's defaults.
struct LostLayers {
  private struct Loss {
    enum Kind {
      /// The file is gone, or `compose` no longer uses it.
      case file
      /// The same, and its document is gone with it.
      case document
      /// The directory remains, but the namespace no longer lists it.
      case unlisted
    }

    let kind: Kind
    let path: String
    /// The document or namespace that had the layer.
    let key: ConfigPath
  }

  private let values: GivenValues
  private let compiler: UnitCompiler

  private var settings: Settings { values.new.settings }
  private var tree: SourceTree { values.new.tree }

  init(in values: GivenValues, cache: CompileCache) {
    self.values = values
    compiler = UnitCompiler(values.new.tree, values.new.settings, cache, by: JsonnetDeadline())
  }

  /// Returns a mistake for each lost layer if a value that it gave changes or disappears.
  ///
  /// - Complexity: O(*m*) in changed files, unless a layer's file was deleted or the settings have changed.
  func mistakes(among files: [SourceTree.Difference]) -> [Diagnostic] {
    guard !values.changes.isEmpty else { return [] }
    var losses = files.filter { $0.new == nil }.flatMap { self.losses(ofFile: $0.path) }
    if files.contains(where: { $0.path == Settings.fileName }) { losses += unmapped() + unlisted() }
    var found: [Diagnostic] = []
    var reported: Set<String> = []
    for loss in losses
    where found.count < CompilerLimits.diagnosticsPerFile && !reported.contains(loss.path) {
      let keys = changedKeys(after: loss)
      guard !keys.isEmpty else { continue }
      if loss.kind != .unlisted { reported.insert(loss.path) }
      found.append(
        diagnostic(about: loss, changing: shortList(of: keys.map(\.text), limit: 3)).asMistake())
    }
    return found
  }

  // MARK: - Losses

  /// Returns the documents that lose a deleted file, and keep one in another layer.
  private func losses(ofFile path: String) -> [Loss] {
    guard let name = PublishingRules(settings: settings).name(ofPath: path) else { return [] }
    if settings.composition(of: name) != nil {
      let plan = values.before.plan
      return plan.users[ExactText(name), default: []].compactMap {
        loss(of: path, in: plan.documents[$0])
      }
    }
    guard let own = LayerDirectories(settings.layers).directory(of: name) else { return [] }
    let stacks = LayerStacks(of: tree, settings: settings, plan: CompositionPlan())
    let namespaces = settings.layers.filter { $0.directories.contains(own) }
    return zip(namespaces, compiler.keys(ofFile: path)).compactMap { namespace, key in
      let hasOthers = namespace.directories.contains {
        $0 != own && !stacks.files(in: $0, mergedWith: name).isEmpty
      }
      // A namespace whose directory is gone has lost the services that still run elsewhere.
      let isAbandoned =
        own == namespace.namespace && !tree.hasFiles(below: settings.path(ofName: own + "/"))
        && settings.layers.contains { !stacks.files(in: $0.namespace, mergedWith: name).isEmpty }
      return hasOthers || isAbandoned ? Loss(kind: .file, path: path, key: key) : nil
    }
  }

  /// Returns nil if the change retires the document's service: only files that it shared with other services remain.
  private func loss(of path: String, in document: ComposedDocument) -> Loss? {
    let plan = values.after.plan
    let key = document.path(under: values.old.settings.prefix)
    let remaining = document.files.filter { tree.file(at: settings.path(ofName: $0)) != nil }
    guard !remaining.isEmpty else { return nil }
    if plan.documents(holding: key).first?.name == document.name {
      return Loss(kind: .file, path: path, key: key)
    }
    let service = document.service(in: values.old.settings)
    let isRetired =
      remaining.allSatisfy { plan.users[ExactText($0)] != nil }
      && !plan.documents.contains { $0.service(in: settings) == service }
    return isRetired ? nil : Loss(kind: .document, path: path, key: key)
  }

  /// Returns the layers whose files and documents remain, but that `compose` no longer connects.
  private func unmapped() -> [Loss] {
    let before = values.old.settings
    guard !before.compositions.isEmpty else { return [] }
    let layers = Dictionary(
      values.after.plan.documents.map {
        ($0.path(under: settings.prefix), $0.files.map(settings.path))
      },
      uniquingKeysWith: +)
    return values.before.plan.documents.flatMap { document in
      let key = document.path(under: before.prefix)
      return document.files.map(before.path).filter {
        layers[key]?.contains($0) == false && tree.file(at: $0) != nil
      }
      .map { Loss(kind: .file, path: $0, key: key) }
    }
  }

  /// Returns the directories that a namespace no longer lists.
  private func unlisted() -> [Loss] {
    values.old.settings.layers.flatMap { namespace -> [Loss] in
      let listed = settings.layers.first { $0.namespace == namespace.namespace }?.directories
      // Without an entry and without files, the namespace was retired.
      guard listed != nil || tree.hasFiles(below: settings.path(ofName: namespace.namespace + "/"))
      else { return [] }
      return namespace.layers.filter { listed?.contains($0.directory) != true }.map {
        Loss(
          kind: .unlisted, path: values.old.settings.path(ofName: $0.directory + "/"),
          key: settings.prefix.appending(namespace.namespace))
      }
    }
  }

  // MARK: - Values

  private func changedKeys(after loss: Loss) -> [ConfigPath] {
    let link = values.old.tree.file(at: loss.path).flatMap { $0.kind == .symlink ? $0 : nil }
    let path = link.flatMap(values.old.tree.target)?.path ?? loss.path
    return values.changed(in: loss.key) { file in
      switch loss.kind {
      case .file: file == path
      case .document: true
      case .unlisted: file.utf8.starts(with: path.utf8)
      }
    }
    .filter { loss.kind == .document || !hasMoved($0) && !isDeletedByName($0) }
  }

  /// Returns true if a new file defines a key, as after a rename of the layer's file. A renamed default doesn't count.
  private func hasMoved(_ key: ConfigPath) -> Bool {
    guard let step = values.after.definition(of: key),
      values.old.tree.file(at: step.span.file) == nil
    else { return false }
    return !values.before.explain(key).steps.dropFirst().contains { lower in
      tree.file(at: lower.span.file) == nil
        && step.value.map { lower.value?.hasContent(of: $0) } == true
    }
  }

  /// Returns true if the change also deletes a key's name from a file that stays. A file of another environment counts
  /// only if the key falls back to no other value.
  private func isDeletedByName(_ key: ConfigPath) -> Bool {
    func files(defining key: ConfigPath, in explainer: Explainer) -> Set<String> {
      Set(explainer.explain(key).steps.filter { $0.value != nil }.map(\.span.file))
    }
    let others =
      values.new.keySpace.value(at: key) == nil
      ? values.environments.counterparts(of: key).map(\.key) : []
    return ([key] + others).contains { key in
      files(defining: key, in: values.before).subtracting(files(defining: key, in: values.after))
        .contains { path in
          guard let file = tree.file(at: path) else { return false }
          return !TreeChange.isSame(file, values.old.tree.file(at: path))
            && !compiler.hasNoValues(file)
        }
    }
  }

  // MARK: - Messages

  private func diagnostic(about loss: Loss, changing keys: String) -> Diagnostic {
    let namespace = settings.layers(of: loss.key)
    guard loss.kind != .unlisted else {
      return Diagnostic(
        .layerRemoved, at: namespace?.layers.last?.span ?? SourceSpan(file: Settings.fileName),
        key: loss.key,
        "without the layer '\(loss.path)', which is no longer listed, these keys change: " + keys,
        hint: "list the layer again; " + Waiver.prune.advice)
    }
    var hints = ["restore the layer"]
    if let name = namespace?.namespace, !tree.hasFiles(below: settings.path(ofName: name + "/")) {
      // A namespace that has lost all its files stays, with the values of its layers.
      hints.append("to retire '\(name)', also remove it from 'layers'")
    } else if FileParser.format(of: loss.path) == .yaml, tree.file(at: loss.path) == nil {
      hints.append("to inherit all values, keep the file with '{}' in it")
    }
    return Diagnostic(
      .layerRemoved, at: SourceSpan(file: loss.path), key: loss.key,
      "removing this layer changes " + keys,
      hint: (hints + [Waiver.prune.advice]).joined(separator: "; "))
  }
}

extension ComposedDocument {
  /// Returns the name that the document shares with those of other environments: its key without the environment or,
  /// if the key declares none, its last segment.
  fileprivate func service(in settings: Settings) -> String? {
    let key = settings.compositions[entry].key
    guard let placeholder = Self.environmentPlaceholders.first(where: key.placeholders.contains)
    else {
      return ConfigPath.segments(of: name).last
    }
    return key.path(with: row.values.merging([placeholder: "*"]) { $1 })
  }
}
