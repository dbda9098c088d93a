package import ConfigModel
import Jsonnet

/// The edit of files that gives keys new values. Each candidate is compiled, so an edit that would change another key
/// is never returned.
package struct KeyEdit: Sendable {
  /// The definition of a key after the edit.
  package struct Place: Sendable {
    package let span: SourceSpan
    /// The lower layer's definition that it hides.
    package let overridden: SourceSpan?
  }

  package let before: Compilation
  package private(set) var tree: SourceTree
  /// The result of `compileValues`. The caller has to validate it against the history.
  package private(set) var after: Compilation
  /// The named keys, in order.
  package private(set) var keys: [ConfigPath] = []
  package private(set) var places: [ConfigPath: Place] = [:]
  /// The edited and created files, sorted.
  package private(set) var files: [String] = []
  /// The consequences that the changed values don't show.
  package private(set) var warnings: [String] = []
  private let original: SourceTree
  private let request: KeyRequest
  private let cache: CompileCache

  /// If the files have errors afterwards, the edit is returned with them.
  ///
  /// - Throws: `EditableFile.Problem` if no edit does what was asked.
  package init(_ request: KeyRequest, in tree: SourceTree, cache: CompileCache) throws(EditableFile
    .Problem)
  {
    self.request = request
    self.cache = cache
    self.tree = tree
    original = tree
    before = compileValues(tree, cache: cache)
    after = before
    guard request.assignments.count <= KeyRequest.assignmentLimit else {
      throw EditableFile.Problem("at most \(KeyRequest.assignmentLimit) keys can be set at once")
    }
    var targets: [KeyTarget] = []
    for assignment in request.assignments {
      guard let explainer: Explainer = explainer(of: self.tree, after) else { return }
      do {
        let target = try KeyTarget(assignment, in: request, explainer: explainer)
        guard !keys.contains(where: target.key.overlaps) else {
          throw EditableFile.Problem("'\(target.key)' is named twice")
        }
        keys.append(target.key)
        targets.append(target)
        guard !target.isSatisfied else { continue }
        try apply(target, explainer: explainer)
        if target.definition?.value?.hasReference == true, !target.value.hasReference {
          warnings.append(
            "'\(target.key)' gets a fixed value, and no longer follows the keys that it refers to")
        }
      } catch {
        // An error in the files may be what hides the key.
        if after.keySpace == nil { return }
        throw error as? EditableFile.Problem ?? EditableFile.Problem("\(error)")
      }
    }
    guard after.keySpace != nil, let explainer: Explainer = explainer(of: self.tree, after) else {
      return
    }
    try check(targets, explainer: explainer)
    for key in keys {
      let steps: [Explanation.Step] = explainer.explain(key).steps
      places[key] = steps.first.map {
        Place(span: $0.span, overridden: steps.dropFirst().first?.span)
      }
    }
  }

  /// The changed keys; none if the files have errors.
  package var diff: KeySpaceDiff {
    KeySpaceDiff(from: before.knownKeys ?? .empty, to: after.keySpace ?? before.knownKeys ?? .empty)
  }

  /// The changed keys and, for a document, its changed fields.
  package var changedFields: [ConfigPath] {
    (after.keySpace ?? .empty).changedFields(since: before.knownKeys ?? .empty)
  }

  /// Returns the warnings that `validate` has for the edited files, and not for the original ones.
  package func addedWarnings() -> [Diagnostic] {
    guard !files.isEmpty else { return [] }
    let all: [Diagnostic] =
      StandingWarnings.warnings(in: tree, after: original, cache: cache)
      + ChangeReview.warnings(from: original, to: tree, compiledAs: after, cache: cache)
    return all.isEmpty
      ? [] : StandingWarnings(in: [original], cache: cache).added(among: all, in: tree)
  }

  /// Returns the commit message. It has no values, since people who may not read the keys can see it.
  package func message(reason: String?) -> String {
    let changed: [String] = diff.changes.map { oneLine($0.key.text) }
    let named: [String] = keys.map { oneLine($0.text) }
    let others: [String] = changed.filter { key in
      !keys.contains { $0.overlaps(ConfigPath(key: key)) }
    }
    let subject: String =
      "Set " + shortList(of: request.scope == .shared ? named + others : named, limit: 2)
    let list: String? =
      changed == Array(named.prefix(1))
      ? nil
      : (["Changed keys:"] + changed.prefix(Self.listedKeys).map { "- " + $0 }
        + (changed.count > Self.listedKeys ? ["- …"] : [])).joined(separator: "\n")
    let paragraphs: [String?] =
      [subject, reason.map { "Reason: " + oneLine($0, bytes: CommitFacts.bodyBytes) }, list]
      + warnings.map { "Warning: " + oneLine($0) }
    return paragraphs.compactMap(\.self).joined(separator: "\n\n") + "\n"
  }

  /// Bytes that are equal for two edits exactly if they give the same keys the same values.
  package var purpose: [UInt8] {
    changedFields.flatMap { key in
      Array(key.text.utf8) + [0]
        + (after.keySpace?.value(at: key)?.canonicalJSON(nulls: .kept) ?? []) + [0]
    }
  }

  private static let listedKeys: Int = 100

  private func explainer(of tree: SourceTree, _ compilation: Compilation) -> Explainer? {
    compilation.knownKeys.map {
      Explainer(tree: tree, settings: compilation.settings, keySpace: $0)
    }
  }

  /// Takes the first slot that gives the key its value, or else the first that leaves errors to report.
  private mutating func apply(_ target: KeyTarget, explainer: Explainer) throws(EditableFile
    .Problem)
  {
    var invalid: (tree: SourceTree, compilation: Compilation, file: String)?
    var problem: EditableFile.Problem?
    for slot in SlotSearch(explainer: explainer).slots(
      for: target.key, definedIn: target.definition?.span.file, scope: request.scope)
    {
      do throws(EditableFile.Problem) {
        let bytes: [UInt8] = try content(of: slot, setting: target)
        let edited: SourceTree = tree.applying([
          (slot.file, SourceTree.File(path: slot.file, byteCount: bytes.count) { bytes })
        ])
        let result: Compilation = compileValues(edited, cache: cache)
        if self.explainer(of: edited, result).map(target.isReached) == true {
          return take(edited, result, file: slot.file)
        }
        guard result.keySpace == nil else {
          throw EditableFile.Problem(
            "an edit of \(slot.file) would not give '\(target.key)' that value and type"
              + (target.definition.map { ". It is defined at \($0.span.fileAndLine)" } ?? ""))
        }
        invalid = invalid ?? (edited, result, slot.file)
      } catch {
        problem = problem ?? error
      }
    }
    guard let invalid else {
      throw problem ?? EditableFile.Problem("no file can define '\(target.key)'")
    }
    take(invalid.tree, invalid.compilation, file: invalid.file)
  }

  private mutating func take(_ edited: SourceTree, _ result: Compilation, file: String) {
    tree = edited
    after = result
    files = Set(files + [file]).sorted()
  }

  private func content(of slot: KeySlot, setting target: KeyTarget) throws(EditableFile.Problem)
    -> [UInt8]
  {
    let span: SourceSpan? =
      target.definition?.span.file == slot.file ? target.definition?.span : nil
    let place: String = (span ?? SourceSpan(file: slot.file)).fileAndLine
    guard !JsonnetStage.isJsonnet(slot.file) else {
      throw EditableFile.Problem(
        "'\(target.key)' comes from the Jsonnet program \(place). Edit that file")
    }
    guard tree.file(at: slot.file)?.kind != .symlink else {
      throw EditableFile.Problem(
        "\(slot.file) is a symbolic link, which other documents may share. Edit the file that it leads to"
      )
    }
    var errors: [Diagnostic] = []
    let original: [UInt8] = tree.file(at: slot.file).flatMap { FileParser.load($0, &errors) } ?? []
    if let error: Diagnostic = errors.first {
      throw EditableFile.Problem("\(place): \(error.message)")
    }
    let file = try EditableFile(slot.file, bytes: original, settings: after.settings)
    guard !file.isOfSOPS else {
      throw EditableFile.Problem(
        "'\(target.key)' belongs in the SOPS file \(place). Change it with 'sops edit \(slot.file)'"
      )
    }
    let path: [String] =
      span.flatMap { file.path(ofValueAt: $0, named: slot.names) } ?? file.path(adding: slot.names)
    return try file.setting(path, toPlain: target.value).bytes(encodedLike: original)
  }

  /// Refuses an edit that loses a value or a secret, or that changes a key which does not refer to a named one.
  private func check(_ targets: [KeyTarget], explainer: Explainer) throws(EditableFile.Problem) {
    for target in targets {
      let result: ConfigValue? = explainer.keySpace.value(at: target.key)
      if target.current?.hasSecret == true, result?.hasSecret != true {
        throw KeyTarget.secrecy(of: target.key, definedBy: target.definition, explainer: explainer)
      }
      guard target.isReached(in: explainer) || target.isSatisfied && targets.count == 1 else {
        throw EditableFile.Problem(
          "the other edits would change '\(target.key)' again. Set the keys one at a time")
      }
    }
    guard request.scope == .document, let old: KeySpace = before.knownKeys else { return }
    // The keys of a file with errors were unknown, and don't count as changed.
    var others: [(key: ConfigPath, links: [ConfigPath])] = explainer.keySpace.changedFields(
      since: old
    )
    .filter { !keys.contains(where: $0.overlaps) && !before.isUnknown($0) }.map {
      ($0, explainer.references(of: $0))
    }
    var reached: [ConfigPath] = keys
    while !reached.isEmpty {
      let start: Int = others.partition { other in
        other.links.contains { link in reached.contains(where: link.overlaps) }
      }
      reached = others[start...].map(\.key)
      others.removeSubrange(start...)
    }
    guard !others.isEmpty else { return }
    throw EditableFile.Problem(
      "editing \(shortList(of: files)) would also change \(shortList(of: others.map(\.key.text).sorted())). To accept that, pass --shared"
    )
  }
}

extension Explainer {
  /// Returns the keys that the definition of a key refers to. A reference may also stand for a folder above it.
  fileprivate func references(of key: ConfigPath) -> [ConfigPath] {
    for path in sequence(first: key, next: \.parent) where path.isInside(settings.prefix) {
      let explanation: Explanation = explain(path)
      guard let step: Explanation.Step = explanation.steps.first, step.value == nil else {
        return explanation.links.map(\.target)
      }
    }
    return []
  }
}
