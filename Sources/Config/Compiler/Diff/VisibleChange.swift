package import ConfigModel

/// A change between two compiled commits, as people may see it.
package struct VisibleChange: Sendable {
  package let key: ConfigPath
  package let kind: KeySpaceDiff.Change.Kind
  package let old: (value: VisibleValue, origin: SourceSpan)?
  package let new: (value: VisibleValue, origin: SourceSpan)?
  package let types: TypeChange?
}

extension KeySpaceDiff {
  /// Returns the changes for output.
  ///
  /// - Parameters:
  ///   - diagnostics: those of both compilations.
  ///   - declassified: the check of the new side; nil if its commit allows plaintext.
  ///   - latest: the keys of a later commit, which may have sealed a value.
  ///   - hidesNew: true if any new value may be a secret in plaintext.
  package func visible(
    given diagnostics: (old: [Diagnostic], new: [Diagnostic]), declassified: Declassification?,
    latest: KeySpace? = nil, hidingNew hidesNew: Bool = false,
    as relation: Redactor.Relation = .successive
  ) -> [VisibleChange] {
    func values(_ side: (Change) -> KeySpace.Item?, exposed: Declassification?, isTainted: Bool)
      -> [Redactor.Value?]
    {
      let keys = Set(exposed?.changes.map(\.key) ?? [])
      return changes.map { change in
        side(change).map { item in
          if case .encrypted = Redactor.Value(stored: item.value) { return .masked(item.value) }
          let isSealedNow: Bool = item.secret == nil && latest?[change.key]?.secret != nil
          return isSealedNow || isTainted || keys.contains(change.key)
            ? .exposed(item.value) : .masked(item.value)
        }
      }
    }
    // A reference may have copied the plaintext of a SOPS file to any key.
    let old = values(
      \.old, exposed: Declassification(in: reversed), isTainted: diagnostics.old.hasPlaintextInSOPS)
    let new = values(
      \.new, exposed: declassified, isTainted: hidesNew || diagnostics.new.hasPlaintextInSOPS)
    let shown: [[VisibleValue?]] = Redactor().redact(
      changes.indices.map { (Array(changes[$0].key.text.utf8), [old[$0], new[$0]]) }, as: relation)
    return zip(changes, shown).map { change, values in
      VisibleChange(
        key: change.key, kind: change.kind,
        old: change.old.flatMap { item in values[0].map { ($0, item.origin) } },
        new: change.new.flatMap { item in values[1].map { ($0, item.origin) } },
        types: TypeChange(from: change.old, to: change.new))
    }
  }
}

extension [Diagnostic] {
  package var hasPlaintextInSOPS: Bool {
    contains { $0.code == .secretPlaintext && $0.severity == .error }
  }
}
