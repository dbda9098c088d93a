package import ConfigModel

/// The edit of files that sets or unsets keys. Each candidate is compiled, so an edit that would change another key
/// is never returned.
package struct KeyEdit: Sendable {
  /// The definition of a key after the edit.
  package struct Place: Sendable {
    package let span: SourceSpan
    /// The lower layer's definition that it hides.
    package let overridden: SourceSpan?
  }

  /// Returns the sealed value for a path in a file of a tree. The last argument is the type of the key's current secret.
  package typealias Sealer = (EditableFile, [String], SourceTree, SecretType?) throws -> SealedValue

  package let before: Compilation
  package private(set) var tree: SourceTree
  /// The result of `compileValues`. The caller has to validate it against the history.
  package private(set) var after: Compilation
  /// The named keys, in order.
  package private(set) var keys: [ConfigPath] = []
  package private(set) var places: [ConfigPath: Place] = [:]
  /// The named keys whose definitions were removed.
  package private(set) var unsetKeys: [ConfigPath] = []
  /// The named keys that inherit the requested value, and so were left alone.
  package private(set) var inheritedKeys: [ConfigPath] = []
  /// The named keys that have another definition, but the same value as before.
  package private(set) var pinnedKeys: [ConfigPath] = []
  /// The named keys of a shared edit that have the requested value as their own, and no default.
  package private(set) var keysWithoutDefault: [ConfigPath] = []
  /// The edited, created and deleted files, sorted.
  package private(set) var files: [String] = []
  /// The consequences that the changed values don't show.
  package private(set) var warnings: [String] = []
  /// True if unsetting a key had to delete or empty a layer's file, and nothing else needs `[allow-prune]`.
  package private(set) var waivesLostLayer: Bool = false
  private(set) var request: KeyRequest
  let cache: CompileCache
  private let original: SourceTree

  /// If the files have errors afterwards, the edit is returned with them.
  ///
  /// - Throws: `EditableFile.Problem` if no edit does what was asked, `Promotion.Conflicts`, or the sealer's error.
  package init(
    _ given: KeyRequest, in tree: SourceTree, cache: CompileCache, sealer: Sealer? = nil
  ) throws {
    request = given
    self.cache = cache
    self.tree = tree
    original = tree
    before = compileValues(tree, cache: cache)
    after = before
    var newKeys: [ConfigPath] = []
    if let promotion: Promotion = given.promotion {
      // Errors may hide the values that a promotion has to compare.
      guard before.keySpace != nil, let explainer = explainer(of: tree, before) else { return }
      (request.assignments, newKeys) = try promotion.assignments(in: explainer)
    }
    guard request.assignments.count <= KeyRequest.assignmentLimit else {
      throw EditableFile.Problem(
        "at most \(KeyRequest.assignmentLimit) keys can be changed at once")
    }
    var targets: [KeyTarget] = []
    for assignment in request.assignments {
      guard let explainer: Explainer = explainer(of: self.tree, after) else { return }
      do {
        let key: ConfigPath = try KeyTarget.path(of: assignment.key, under: explainer.settings)
        guard !keys.contains(where: key.overlaps) else {
          throw EditableFile.Problem("'\(key)' is named twice")
        }
        keys.append(key)
        targets += try carryOut(assignment, at: key, explainer: explainer, sealer: sealer)
      } catch {
        // An error in the files may be what hides the key.
        if after.keySpace == nil { return }
        throw error
      }
    }
    guard after.keySpace != nil, let explainer: Explainer = explainer(of: self.tree, after) else {
      return
    }
    try check(targets, explainer: explainer)
    try checkOtherKeys(explainer: explainer)
    try promotion?.checkResult(in: explainer)
    try checkCopies(explainer: explainer)
    try checkAdditions(of: newKeys)
    try checkDeletions()
    try checkPlaintext()
    waivesLostLayer = losesOnlyLayers()
    for key in keys {
      let steps: [Explanation.Step] = explainer.explain(key).steps
      places[key] = steps.first.map {
        Place(span: $0.span, overridden: steps.dropFirst().first?.span)
      }
    }
  }

  package var allowsPlaintext: Bool { request.allowsPlaintext }
  package var promotion: Promotion? { request.promotion }

  /// The keys whose values or removals the edit repeats in other keys.
  package var copiedKeys: [ConfigPath] {
    guard !files.isEmpty else { return [] }
    return promotion?.keys
      ?? request.assignments.compactMap { assignment in
        guard case .copy(let name) = assignment.value else { return nil }
        return try? KeyTarget.path(of: name, under: before.settings)
      }
  }

  /// Describes the keys after the edit; nil if the files have errors.
  package var catalog: KeyCatalog? { KeyCatalog(of: tree, cache: cache) }

  /// The changed keys; none if the files have errors.
  package var diff: KeySpaceDiff {
    KeySpaceDiff(from: before.knownKeys ?? .empty, to: after.keySpace ?? before.knownKeys ?? .empty)
  }

  /// The changed keys and, for a document, its changed fields.
  package var changedFields: [ConfigPath] {
    (after.keySpace ?? .empty).changedFields(since: before.knownKeys ?? .empty)
  }

  /// Returns the warnings that `validate` has for the edited files, and not for the original ones.
  package func addedWarnings(given message: EditMessage) -> [Diagnostic] {
    guard !files.isEmpty else { return [] }
    var all: [Diagnostic] = StandingWarnings.warnings(in: tree, after: original, cache: cache)
    all += ChangeReview.warnings(from: original, to: tree, compiledAs: after, cache: cache)
      .filter { !message.allowsPrune || !ChangeReview.mayBeWaived($0) }
    all.removeAll { [.secretUnsealed, .secretInconsistent].contains($0.code) }
    return all.isEmpty
      ? [] : StandingWarnings(in: [original], cache: cache).added(among: all, in: tree)
  }

  /// The result, with an error for each value that the edit writes ambiguously. A working tree can't waive those.
  package var refusal: Compilation {
    var result = after
    let ambiguous = mistakes.map { Objection(Rule(brokenBy: $0), $0) }.filter {
      $0.rule == .ambiguousText
    }
    guard !ambiguous.isEmpty else { return result }
    result.keySpace = nil
    result.diagnostics = ambiguous.map(\.diagnostic).map {
      var error = $0
      error.severity = .error
      return error
    }
    return result
  }

  private var mistakes: [Diagnostic] {
    AddedMistakes(from: (original, before), to: (tree, after), cache: cache)?.find().harmful ?? []
  }

  func explainer(of tree: SourceTree, _ compilation: Compilation) -> Explainer? {
    compilation.knownKeys.map {
      Explainer(tree: tree, settings: compilation.settings, keySpace: $0)
    }
  }

  /// Returns the plain value that the key must still have after all assignments, if there is one.
  private mutating func carryOut(
    _ assignment: KeyRequest.Assignment, at key: ConfigPath, explainer: Explainer, sealer: Sealer?
  ) throws -> [KeyTarget] {
    switch assignment.value {
    case .unset:
      let removal = try KeyRemoval(of: key, in: request, explainer: explainer)
      for span in removal.definitions { take(try removing(key, at: span)) }
      if !removal.definitions.isEmpty { unsetKeys.append(key) }
      warnings += [removal.note].compactMap(\.self)
      return []
    case .secret:
      guard let sealer else { throw EditableFile.Problem("secrets can only be sealed in a clone") }
      try seal(key, by: sealer, explainer: explainer)
      return []
    case .sealed(let value):
      let placing: Sealer = { file, path, _, _ in
        guard value.binding == file.binding(file.secretScope(at: path), at: path) else {
          throw EditableFile.Problem(
            "the secret was sealed for another place than '\(key)'. Enter it again")
        }
        return value
      }
      try seal(key, by: placing, explainer: explainer)
      return []
    case .text, .copy:
      let target = try KeyTarget(assignment, in: request, explainer: explainer)
      guard !target.isSatisfied else {
        if target.isInherited, request.scope == .document { inheritedKeys.append(key) }
        if !target.isInherited, request.scope == .shared, !request.allowsNewKeys,
          SlotSearch(explainer: explainer).lacksDefault(for: key)
        {
          keysWithoutDefault.append(key)
        }
        return [target]
      }
      try take(setting(target, explainer: explainer))
      if let old: ConfigValue = target.current,
        after.keySpace?.value(at: key)?.hasContent(of: old) == true
      {
        pinnedKeys.append(key)
      }
      if target.definition?.value?.hasReference == true, !target.value.hasReference {
        warnings.append(
          "'\(key)' gets a fixed value, and no longer follows the keys that it refers to")
      }
      return [target]
    }
  }

  private mutating func seal(_ key: ConfigPath, by sealer: Sealer, explainer: Explainer) throws {
    let step: FileChange? = try sealing(key, by: sealer, explainer: explainer)
    take(step)
    // Another tool reads that file, and may depend on the value.
    if let step, explainer.settings.isSecretsLayer(step.file),
      let old: SourceSpan = explainer.definition(of: key)?.span, old.file != step.file
    {
      warnings.append(
        "the earlier value of '\(key)' stays in plaintext at \(old.fileAndLine). Remove it once no other tool needs it"
      )
    }
  }

  private mutating func take(_ step: FileChange?) {
    guard let step else { return }
    tree = step.tree
    after = step.compilation
    files = Set(files + [step.file]).sorted()
  }

  /// Refuses a copy between environments whose reference still leads into the one that it came from.
  private func checkCopies(explainer: Explainer) throws(EditableFile.Problem) {
    var environments: Environments?
    for (key, assignment) in zip(keys, request.assignments) {
      guard case .copy(let name) = assignment.value, case let links = explainer.explain(key).links,
        !links.isEmpty
      else { continue }
      let source: ConfigPath = try KeyTarget.path(of: name, under: explainer.settings)
      let known: Environments = environments ?? Environments(of: explainer)
      environments = known
      guard let origin: String = known.name(of: source), known.key(key, in: origin) == source,
        let link = links.first(where: { known.name(of: $0.target) == origin })
      else { continue }
      throw EditableFile.Problem(
        "'\(source)' refers to '\(link.target)', and so would its copy '\(key)'. Write the reference so that it stays in its environment, or set the key yourself"
      )
    }
  }

  private func checkAdditions(of keys: [ConfigPath]) throws(EditableFile.Problem) {
    guard !request.allowsNewKeys, !keys.isEmpty else { return }
    let catalog: KeyCatalog? = catalog
    let names: [String] = keys.map { key in
      // A new key often has a host of its own environment, which only its value shows.
      let value: [UInt8] = catalog?.keySpace.value(at: key)?.visible(at: key)?.bytes ?? []
      return "\(key) = \(oneLine(String(decoding: value, as: UTF8.self), bytes: 200))"
        + (catalog?.describe(key).comparison.map { " [\($0)]" } ?? "")
    }
    throw EditableFile.Problem(
      "this would add \(shortList(of: names)). To add \(keys.count == 1 ? "the key" : "these keys"), pass --new"
    )
  }

  private func checkDeletions() throws(EditableFile.Problem) {
    guard !request.allowsDeletion, !unsetKeys.isEmpty else { return }
    let setKeys: [ConfigPath] = keys.filter { !unsetKeys.contains($0) }
    let deleted: [ConfigPath] = changedFields.filter {
      after.keySpace?.value(at: $0) == nil && !setKeys.contains(where: $0.overlaps)
    }
    guard !deleted.isEmpty else { return }
    throw EditableFile.Problem(
      "\(shortList(of: deleted.map(\.text))) would inherit no value. To delete \(deleted.count == 1 ? "the key" : "these keys"), pass --delete"
    )
  }

  private func losesOnlyLayers() -> Bool {
    guard !unsetKeys.isEmpty, mistakes.contains(where: \.isLossOfFile) else { return false }
    let history = CommitHistory(by: []) { [original] in $0 == 1 ? original : nil }
    return Admission(of: tree, after: history, cache: cache).objections.allSatisfy {
      $0.diagnostic.isLossOfFile || $0.rule.waiver(among: [.prune]) == nil
    }
  }

  /// A push would leak the secret, whatever the reconciler then does.
  private func checkPlaintext() throws(EditableFile.Problem) {
    guard !request.allowsPlaintext, let result: KeySpace = after.keySpace else { return }
    let unsealed: [[Diagnostic]] = [after, before].map {
      $0.diagnostics.filter { $0.code == .secretUnsealed }
    }
    let found: [Diagnostic] =
      unsealed[0].added(in: tree, since: unsealed[1], in: original)
      + InconsistentSecrets(in: result, under: after.settings).warnings(
        about: diff.changes.filter { change in
          keys.contains { !unsetKeys.contains($0) && $0.overlaps(change.key) }
        })
    guard let first: Diagnostic = found.first else { return }
    throw EditableFile.Problem(
      "\(first.message). Seal it with 'configsync secret seal'. If it is public, use 'configsync set' with --allow-plaintext"
    )
  }

  /// Refuses an edit that loses a value or a secret.
  private func check(_ targets: [KeyTarget], explainer: Explainer) throws(EditableFile.Problem) {
    for target in targets {
      let result: ConfigValue? = explainer.keySpace.value(at: target.key)
      if target.current?.hasSecret == true, result?.hasSecret != true {
        throw KeyTarget.secrecy(of: target.key, definedBy: target.definition)
      }
      guard target.isReached(in: explainer) || target.isSatisfied && targets.count == 1 else {
        throw EditableFile.Problem(
          "the other edits would change '\(target.key)' again. Set the keys one at a time")
      }
    }
  }
}
