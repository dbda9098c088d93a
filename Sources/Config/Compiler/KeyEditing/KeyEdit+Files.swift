import ConfigModel
import Jsonnet

/// The changes of single files, each of which is compiled.
extension KeyEdit {
  struct FileChange {
    let file: String
    let tree: SourceTree
    let compilation: Compilation
  }

  func setting(_ target: KeyTarget, explainer: Explainer) throws -> FileChange? {
    if let span: SourceSpan = target.definition?.span, target.current?.hasSecret == false,
      explainer.settings.isSecretsLayer(span.file)
    {
      throw EditableFile.Problem(
        "'\(target.key)' is defined in the layer for secrets (\(span.fileAndLine)). Move it to another file, or seal it"
      )
    }
    let slots: [KeySlot] = try SlotSearch(explainer: explainer).slots(
      for: target.key, definedIn: target.definition?.span.file, request: request)
    return try change(of: target.key, definedAt: target.definition?.span, in: slots) { file, path in
      (try file.setting(path, toPlain: target.value), target.isReached)
    }
  }

  func sealing(_ key: ConfigPath, by sealer: Sealer, explainer: Explainer) throws -> FileChange? {
    let current: ConfigValue? = explainer.keySpace.value(at: key)
    guard current != nil || request.allowsNewKeys else {
      throw KeyTarget.absence(of: key, advice: "To add it, pass --new", explainer: explainer)
    }
    let definition: Explanation.Step? = explainer.definition(of: key)
    if let current {
      try KeyTarget.checkIsSingle(key, with: current, definedBy: definition)
    } else {
      try KeyTarget.checkRoom(for: key, explainer: explainer)
    }
    guard definition?.value?.hasReference != true else {
      throw EditableFile.Problem(
        "'\(key)' refers to other keys (\(definition?.span.fileAndLine ?? "")). Seal one of those, or edit that file"
      )
    }
    let slots: [KeySlot] = try SlotSearch(explainer: explainer).slots(
      forSecret: key, definedBy: definition, request: request)
    return try change(of: key, definedAt: definition?.span, in: slots) { file, path in
      let sealed: SealedValue = try sealer(file, path, tree, current?.secretType)
      return (
        try file.setting(path, to: sealed),
        { $0.keySpace.value(at: key)?.secrets.map(\.secret.written) == [sealed.text] }
      )
    }
  }

  /// Removes one definition of a key.
  ///
  /// A file that is left without values is deleted, unless a document depends on its existence. If that would need
  /// a waiver or lose comments, a YAML file keeps `{}` instead.
  func removing(_ key: ConfigPath, at span: SourceSpan) throws -> FileChange {
    let (file, original) = try open(span.file, for: key, at: span)
    guard
      let path: [String] = file.path(ofValueAt: span, named: key.names(below: key.top).suffix(1))
    else {
      throw EditableFile.Problem("can't find '\(key)' at \(span.fileAndLine). Edit that file")
    }
    let rest: EditableFile = try file.removing(path)
    let kept: FileChange = change(of: span.file, to: rest.bytes(encodedLike: original))
    let compiler = UnitCompiler(kept.tree, after.settings, cache.unfiltered, by: JsonnetDeadline())
    guard let old = after.keySpace,
      rest.isBlank || kept.tree.file(at: span.file).map(compiler.hasNoValues) == true
    else { return kept }
    let allowed = Set(kept.compilation.keySpace?.changedFields(since: old) ?? [key])
    func isRight(_ result: FileChange) -> Bool {
      result.compilation.keySpace.map { allowed.isSuperset(of: $0.changedFields(since: old)) }
        == true
    }
    let deleted = change(of: span.file, to: nil)
    var candidates = (rest.isBlank ? [deleted] : []) + [kept]
    if let explicit = rest.withEmptyMap {
      candidates.append(change(of: span.file, to: explicit.bytes(encodedLike: original)))
    }
    let best = (candidates + [deleted]).first { result in
      isRight(result)
        && AddedMistakes(from: (tree, after), to: (result.tree, result.compilation), cache: cache)?
          .find().harmful
          .contains(where: \.isLossOfFile) == false
    }
    return best ?? (isRight(deleted) ? deleted : kept)
  }

  /// Takes the first slot that gives the key its value, or else the first that leaves errors to report.
  ///
  /// - Parameter edit: returns the edited file, and the test of whether the key has its value.
  /// - Returns: nil if the file has that content already.
  private func change(
    of key: ConfigPath, definedAt definition: SourceSpan?, in slots: [KeySlot],
    by edit: (EditableFile, [String]) throws -> (EditableFile, (Explainer) -> Bool)
  ) throws -> FileChange? {
    var invalid: FileChange?
    var problem: EditableFile.Problem?
    for slot in slots {
      do {
        let span: SourceSpan? = definition?.file == slot.file ? definition : nil
        let (file, original) = try open(slot.file, for: key, at: span)
        let path: [String] =
          span.flatMap { file.path(ofValueAt: $0, named: slot.names) }
          ?? file.path(adding: slot.names)
        let (edited, isReached) = try edit(file, path)
        let bytes: [UInt8] = edited.bytes(encodedLike: original)
        let result: FileChange = change(of: slot.file, to: bytes)
        if explainer(of: result.tree, result.compilation).map(isReached) == true {
          return bytes == original ? nil : result
        }
        guard result.compilation.keySpace == nil else {
          throw EditableFile.Problem(
            "an edit of \(slot.file) would not give '\(key)' that value and type"
              + (definition.map { ". It is defined at \($0.fileAndLine)" } ?? ""))
        }
        invalid = invalid ?? result
      } catch let error as EditableFile.Problem {
        problem = problem ?? error
      }
    }
    guard let invalid else { throw problem ?? EditableFile.Problem("no file can define '\(key)'") }
    return invalid
  }

  /// - Parameter bytes: nil to delete the file.
  private func change(of path: String, to bytes: [UInt8]?) -> FileChange {
    let file: SourceTree.File? = bytes.map { bytes in
      SourceTree.File(path: path, byteCount: bytes.count) { bytes }
    }
    let edited: SourceTree = tree.applying([(path, file)])
    return FileChange(file: path, tree: edited, compilation: compileValues(edited, cache: cache))
  }

  /// Parses a file, which may be missing.
  private func open(_ path: String, for key: ConfigPath, at span: SourceSpan?)
    throws(EditableFile.Problem) -> (file: EditableFile, original: [UInt8])
  {
    let place: String = (span ?? SourceSpan(file: path)).fileAndLine
    guard !JsonnetStage.isJsonnet(path) else {
      throw EditableFile.Problem("'\(key)' comes from the Jsonnet program \(place). Edit that file")
    }
    guard tree.file(at: path)?.kind != .symlink else {
      throw EditableFile.Problem(
        "\(path) is a symbolic link, which other documents may share. Edit the file that it leads to"
      )
    }
    var errors: [Diagnostic] = []
    let original: [UInt8] = tree.file(at: path).flatMap { FileParser.load($0, &errors) } ?? []
    if let error: Diagnostic = errors.first {
      throw EditableFile.Problem("\(place): \(error.message)")
    }
    let file = try EditableFile(path, bytes: original, settings: after.settings)
    guard !file.isOfSOPS else {
      throw EditableFile.Problem(
        "'\(key)' belongs in the SOPS file \(place). Change it with 'sops edit \(path)'")
    }
    return (file.withoutEmptyMap, original)
  }
}

extension ConfigValue {
  fileprivate var secretType: SecretType? {
    if case .secret(let scalar) = content { scalar.type } else { nil }
  }
}

extension Diagnostic {
  var isLossOfFile: Bool { code == .layerRemoved || code == .fileEmpty }
}
