import Compiler
package import RecordModel

/// The secrets that a transaction writes.
struct SecretWrites {
  var values: [ConfigPath: Plaintext] = [:]
  let opened: OpenedKeys
  /// Reasons to refuse the commit.
  var findings: [Diagnostic] = []

  var record: SecretsRecord? { opened.record { values[$0] != nil } }
}

extension Plaintext {
  /// The value that a plan writes for a secret which it can't open. No secret has a NUL.
  static let unknown = Plaintext([0])
}

/// Compares a source's secrets with those in the store.
final class SecretSync {
  private let inputs: RunInputs
  private let store: SourceStore
  var stage: SecretStage
  /// The reason why the live secrets could not be compared; nil if all were.
  private(set) var problem: String?

  init(_ inputs: RunInputs, store: SourceStore, stage: SecretStage) {
    self.inputs = inputs
    self.store = store
    self.stage = stage
  }

  func open(_ compilation: Compilation) async -> OpenedKeys {
    await stage.open(compilation, of: store.actual.source)
  }

  func publishable(_ compilation: Compilation) async -> Compilation {
    await stage.publishable(compilation, of: store.actual.source)
  }

  func open(_ commit: CommitID) async throws -> OpenedKeys {
    await open(compileValues(try await inputs.source.tree(of: commit), cache: inputs.cache))
  }

  /// Opens the secrets of a commit, and returns those that the store lacks.
  ///
  /// A secret that does not open stays as it is if the commit changes neither it nor a check that needs it. So an
  /// outage, or a bad value in another store, holds up no other commit.
  ///
  /// - Throws: `ReconcileError.uncompiled` if a service that has a new secret does not answer.
  func secretWrites(of compilation: Compilation, _ marks: MarkPlan) async throws -> SecretWrites {
    let opened = await open(compilation)
    let needsHead =
      !store.actual.locked.isEmpty || opened.firstFailure != nil
      || !opened.mistakes.isEmpty
    let head = needsHead ? await store.compileLive() : nil
    let before = head?.keySpace ?? .empty
    let passed = Set(head?.deferredChecks.map(\.identity) ?? [])
    let checks =
      needsHead
      ? compilation.deferredChecks.filter { $0.isBinding && !passed.contains($0.identity) } : []
    let needed = Set(checks.flatMap(\.value.secrets).map(\.secret))
    try await assumeLocked(hold: before)
    var writes = SecretWrites(opened: opened)
    let actual: ActualState = store.actual
    for key in opened.keys {
      let isUnchanged = before[key.path]?.secret.map(key.template.opensLike) ?? false
      switch key.value {
      case .success where isUnchanged && actual.items[key.path]?.secrecy == .locked: break
      case .success(let value):
        if !isStored(value, at: key.path, in: actual) || marks.retypes(key.path) {
          writes.values[key.path] = value
        }
      case .failure
      where isUnchanged && needed.isDisjoint(with: key.template.value.secrets.map(\.secret)): break
      case .failure(let failure) where failure.kind == .invalid: writes.findings += failure.findings
      case .failure where inputs.options.plansAhead:
        if before[key.path]?.secret != key.template { writes.values[key.path] = .unknown }
      case .failure(let failure) where failure.kind == .unavailable:
        throw ReconcileError.uncompiled(failure.message)
      case .failure(let failure): writes.findings += failure.findings
      }
    }
    for key in opened.keys where writes.values[key.path] != nil {
      let known = Set(before[key.path]?.secret?.value.secrets.map(\.secret) ?? [])
      let added: [Secret] = key.template.value.secrets.map(\.secret).filter { !known.contains($0) }
      writes.findings += compilation.errors(adding: added.flatMap { opened.mistakes[$0] ?? [] })
    }
    writes.findings = Set(writes.findings).sortedByPlace()
    return writes
  }

  /// The keys with secrets that differ from the store's commit.
  struct SecretDrift {
    /// Keys that another client has changed or deleted.
    var changed: [DriftedKey] = []
    /// The same, where the secret can't be opened or written now.
    var stuck: [DriftedKey] = []
    /// Keys that this source wrote last, and whose secrets have changed in another store or are lost in this one.
    var outdated: [DriftedKey] = []
  }

  func secretDrift(of opened: OpenedKeys) async throws -> SecretDrift {
    noteLook(at: opened)
    var drift = SecretDrift()
    let doubtful = opened.keys.filter { key in
      guard case .success(let value) = key.value, store.actual.locked.isEmpty else { return true }
      return !isStored(value, at: key.path, in: store.actual)
    }
    let own: Set<Int64> = try await ownWrites(of: doubtful.map(\.path))
    for key in doubtful {
      let stored = store.actual.items[key.path]
      let found = DriftedKey(path: key.path, revision: stored?.modRevision)
      let isOurs = stored.map { own.contains($0.modRevision) } ?? false
      guard case .success = key.value, store.actual.locked.isEmpty else {
        if !isOurs { drift.stuck.append(found) }
        continue
      }
      if isOurs { drift.outdated.append(found) } else { drift.changed.append(found) }
    }
    return drift
  }

  private func isStored(_ value: Plaintext, at path: ConfigPath, in actual: ActualState) -> Bool {
    guard let item = actual.items[path], actual.isOwned(item), item.holds(value.exposed) else {
      return false
    }
    return item.secrecy != .plain || stage.access.allowsUnencrypted
  }

  /// Notes what kept secrets from being compared, and when they are to be compared again.
  func noteLook(at opened: OpenedKeys) {
    let locked = store.actual.locked.isEmpty ? nil : "the store's master key is unavailable"
    problem = (opened.firstFailure?.message ?? locked).map {
      "secrets are not compared: \($0)"
    }
    stage.nextLook =
      problem != nil
      ? .zero : opened.versions.isEmpty ? nil : inputs.clock.uptime() + stage.access.refresh
  }

  /// Takes the locked keys that this source wrote last, and that are no secrets, to have their values in `keys`.
  func assumeLocked(hold keys: KeySpace) async throws {
    let own: Set<Int64> = try await ownWrites(of: Array(store.actual.locked))
    for path in store.actual.locked {
      guard let item = store.actual.items[path], item.secrecy == .locked,
        own.contains(item.modRevision),
        let known = keys[path], known.secret == nil
      else { continue }
      store.actual.items[path]?.secrecy = .encrypted(Plaintext(known.value))
    }
  }

  /// Returns the revisions at which the source wrote the current versions of some keys.
  private func ownWrites(of paths: [ConfigPath]) async throws -> Set<Int64> {
    let revisions: Set<Int64> = Set(paths.compactMap { store.actual.items[$0]?.modRevision })
    return try await store.reader.ownRevisions(among: revisions, in: &store.actual)
  }
}

extension OpenedKeys {
  fileprivate var firstFailure: Failure? {
    keys.lazy.compactMap { if case .failure(let failure) = $0.value { failure } else { nil } }.first
  }

  package var errors: [Diagnostic] { firstFailure?.findings ?? [] }

  /// The keys that have opened.
  package var values: [ConfigPath: Plaintext] {
    keys.reduce(into: [:]) { $0[$1.path] = try? $1.value.get() }
  }
}

extension SecretTemplate {
  /// Returns true if both have the same secrets, in unchanged files of SOPS: their checksum covers values in
  /// clear text, too.
  fileprivate func opensLike(_ other: SecretTemplate) -> Bool {
    self == other && value.secrets.map(\.secret) == other.value.secrets.map(\.secret)
  }
}
