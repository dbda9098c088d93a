import ConfigModel

/// The definitions that unsetting a key removes.
struct KeyRemoval {
  /// At most one in each file. There are none if the request is satisfied already.
  private(set) var definitions: [SourceSpan] = []
  /// A consequence that the changed values don't show.
  private(set) var note: String?

  /// - Throws: `EditableFile.Problem` if the key is missing, or is no single value.
  init(of key: ConfigPath, in request: KeyRequest, explainer: Explainer)
    throws(EditableFile.Problem)
  {
    let current: ConfigValue? = explainer.keySpace.value(at: key)
    let all: [Explanation.Step] = explainer.explain(key).steps
    if let current { try KeyTarget.checkIsSingle(key, with: current, definedBy: all.first) }
    // Without a value, a step only says that something above the key excludes it.
    let steps: [Explanation.Step] = all.filter { $0.value != nil }
    guard let highest: Explanation.Step = steps.first else {
      if request.isRepeated { return }
      guard current == nil else {
        throw EditableFile.Problem(
          "'\(key)' is part of a value that a reference copies. Unset the key with that reference")
      }
      throw KeyTarget.absence(
        of: key, advice: "'configsync build' lists the keys", explainer: explainer)
    }
    let inheritedFiles: [String] = SlotSearch(explainer: explainer).inheritedSlots(for: key).map(
      \.file)
    let own: [Explanation.Step] = steps.filter { !inheritedFiles.contains($0.span.file) }
    let inherited: Explanation.Step? = steps.first { inheritedFiles.contains($0.span.file) }
    if request.scope == .shared, let inherited {
      definitions = [inherited.span]
      note = own.first.map { "'\(key)' keeps its own value (\($0.span.fileAndLine))" }
    } else if request.scope == .shared, !inheritedFiles.isEmpty {
      guard request.isRepeated else {
        throw EditableFile.Problem(
          "'\(key)' has no default. To remove its own value (\(highest.span.fileAndLine)), omit --shared"
        )
      }
    } else if own.isEmpty {
      let text: String =
        "'\(key)' has no value of its own, and inherits \(highest.span.fileAndLine). To remove that default, pass --shared"
      guard request.isRepeated || !request.allowsDeletion else { throw EditableFile.Problem(text) }
      note = text
    } else {
      definitions = own.map(\.span)
    }
  }
}
