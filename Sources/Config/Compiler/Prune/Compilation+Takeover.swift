package import ConfigModel

extension Compilation {
  /// Returns the errors of a commit that takes over a delegated prefix. Its own limits apply, since
  /// the source had none for these keys before.
  ///
  /// - Parameters:
  ///   - keys: the keys that another source has left there, sorted.
  ///   - secrets: those of them that have secrets.
  package func errors(
    inheriting keys: [ConfigPath], secrets: Set<ConfigPath>, trailers: [CommitFacts.Trailer]
  ) -> [Diagnostic] {
    guard let keySpace else { return [] }
    let unknown = KeySpace.Item(value: [], origin: SourceSpan(file: Settings.fileName))
    let last = CommitHistory.Published(
      self, keySpace: KeySpace(keys.map { ($0, unknown) }), tree: SourceTree([]))
    let missing: [String] = keys.filter { keySpace[$0] == nil }.prefix(PruneStage.examples).map(
      \.text)
    var errors: [Diagnostic] = PruneStage(from: last, to: keySpace, under: settings).objections
      .filter { $0.rule.waiver(among: Waiver.all(in: trailers)) == nil }.map(\.error)
    for index in errors.indices {
      errors[index].message += "; the handover includes " + missing.joined(separator: ", ")
      errors[index].related = []
    }
    for key in keys where secrets.contains(key) && !Declassification.isAllowed(by: trailers) {
      guard let item: KeySpace.Item = keySpace[key], item.secret == nil else { continue }
      errors.append(Declassification.error(about: key, at: item.origin))
    }
    return errors
  }

  /// Returns the errors of a takeover that gives secrets other values than they have.
  package func errors(replacingSecrets keys: [ConfigPath], trailers: [CommitFacts.Trailer])
    -> [Diagnostic]
  {
    guard !PruneStage.isAllowed(by: trailers) else { return [] }
    return keys.prefix(CompilerLimits.diagnosticsPerFile).map { key in
      Diagnostic(
        .configInvalid, at: keySpace?[key]?.origin ?? SourceSpan(file: Settings.fileName), key: key,
        "the handover would replace the live secret in '\(key)', which may have been rotated",
        hint: "seal the live value, or discard it with the trailer '\(PruneStage.trailer): true'")
    }
  }
}
