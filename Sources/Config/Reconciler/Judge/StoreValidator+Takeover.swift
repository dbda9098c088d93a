import Compiler
import RecordModel
import Records

extension StoreValidator {
  /// Notes the keys that a commit inherits with a new prefix: those that another source has written, and has
  /// since delegated or removed from its scope.
  ///
  /// - Returns: the errors if the commit may not delete, declassify or change them.
  func takeOver(with verdict: CommitJudge.Verdict, at commit: CommitID) async throws -> [Diagnostic]
  {
    let settings: Settings = verdict.compilation.settings
    store.actual.ownership.inherited = []
    var secrets: Set<ConfigPath> = []
    var rejected: [Diagnostic] = []
    // A prefix that is taken back. Its last source has been removed, with the records of its writes.
    for (path, item) in settings.delegated == store.actual.delegated ? [:] : store.actual.items
    where store.actual.delegated.contains(path) && !settings.delegated.contains(path)
      && settings.only.contains(path)
    {
      if item.secrecy != .plain { secrets.insert(path) }
      if !store.actual.ownership.foreign.contains(item.key)
        || verdict.compilation.keySpace?[path] != nil
      {
        store.actual.ownership.inherited.insert(path)
      }
    }
    let hasNewKeys: Bool =
      (store.actual.headRecord?.path != settings.prefix || store.actual.isScopePending)
      && !store.actual.ownership.foreign.isEmpty
    for (name, outer) in hasNewKeys ? try await store.reader.otherHeads() : [] {
      let items: [ConfigPath: StoredItem] = store.actual.items.filter { path, item in
        (outer.delegated.contains(path) || !outer.scope.only.contains(path))
          && path.isInside(settings.prefix) && settings.only.contains(path)
          && !settings.delegated.contains(path) && !store.actual.isOwned(item)
      }
      let entries: [Int64: AuditEntry] = try await store.reader.records.entries(
        at: Set(items.values.flatMap { [$0.createRevision, $0.modRevision] })
      ).filter { $1.source == name }
      for (path, item) in items {
        guard let entry: AuditEntry = entries[item.modRevision] ?? entries[item.createRevision]
        else { continue }
        store.actual.ownership.inherited.insert(path)
        // A store may also encrypt keys that Git has in plaintext.
        guard entry.applied?.secrets ?? entry.correction?.secrets != nil else { continue }
        if item.secrecy != .plain
          || entry.applied?.changes?.clearSecrets?.contains(path.text) == true
        {
          secrets.insert(path)
        }
      }
      if !items.isEmpty, !outer.scope.only.isAll, let keys = verdict.compilation.keySpace {
        rejected += try await errors(publishing: keys, at: commit, rejectedBy: name)
      }
    }
    guard !store.actual.ownership.inherited.isEmpty else { return [] }
    return rejected
      + verdict.compilation.errors(
        inheriting: store.actual.ownership.inherited.sorted(), secrets: secrets,
        trailers: try await verdict.trailers())
  }

  /// Returns an error for each commit that the keys' previous source has rejected, if its change would go live now.
  /// Rejections and failed rollouts belong to one source, so nothing else would stop it.
  private func errors(
    publishing keys: KeySpace, at commit: CommitID, rejectedBy source: String
  ) async throws -> [Diagnostic] {
    var errors: [Diagnostic] = []
    let rejections = try await store.reader.records.latestRejections(of: source)
    for rejected in rejections.keys.sorted(by: { $0.text < $1.text }) {
      // An operator may reject a commit because its files can't be read.
      guard try await inputs.source.hasFetched(rejected),
        try await inputs.source.isAncestor(rejected, of: commit),
        let parent: CommitID = try await inputs.source.facts(of: rejected).parents.first,
        let old: KeySpace = try? await inputs.files.keys(of: LiveFiles(parent)),
        let new: KeySpace = try? await inputs.files.keys(of: LiveFiles(rejected))
      else { continue }
      let change: KeySpaceDiff.Change? = KeySpaceDiff(from: old, to: new).changes.first {
        keys[$0.key].hasValue(of: $0.new) && !isStored($0.new, at: $0.key)
      }
      guard let change else { continue }
      errors.append(
        Diagnostic(
          .commitRejected, at: change.new?.origin ?? SourceSpan(file: Settings.fileName),
          key: change.key,
          "taking over '\(change.key)' would publish commit \(rejected.short), which was rejected in source '\(source)'",
          hint: "revert that commit, or give the key another value"))
    }
    return errors
  }

  /// Returns true if the store is known to have a value, or to lack a key. A secret's value is unknown here.
  private func isStored(_ item: KeySpace.Item?, at key: ConfigPath) -> Bool {
    guard let item else { return store.actual.items[key] == nil }
    return item.secret == nil && store.actual.items[key]?.holds(item.value) == true
  }

  /// Returns an error for each inherited secret that a commit would replace. The other source may have rotated it
  /// since the files were copied, and no diff would show that.
  func errors(replacingInheritedSecretsWith writes: SecretWrites, in verdict: CommitJudge.Verdict)
    async throws -> [Diagnostic]
  {
    let replaced: [ConfigPath] = store.actual.ownership.inherited.sorted().filter { path in
      guard let new: Plaintext = writes.values[path], new != .unknown,
        let old: Plaintext = store.actual.items[path]?.plaintext
      else { return false }
      return old != new && !old.exposed.elementsEqual(Plaintext.redacted.utf8)
    }
    return replaced.isEmpty
      ? []
      : verdict.compilation.errors(
        replacingSecrets: replaced, trailers: try await verdict.trailers())
  }
}
