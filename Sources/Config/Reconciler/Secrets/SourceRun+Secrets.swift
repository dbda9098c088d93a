import Compiler
import RecordModel

/// The secrets that a transaction writes.
struct SecretWrites {
  var values: [ConfigPath: Plaintext] = [:]
  var record: SecretsRecord?
  /// Reasons to refuse the commit.
  var findings: [Diagnostic] = []
}

extension Plaintext {
  /// The value that a plan writes for a secret which it can't open. No secret has a NUL.
  static let unknown = Plaintext([0])
}

extension SourceRun {
  /// Opens the secrets of a commit, and returns those that the store lacks.
  ///
  /// A secret that does not open stays as it is if the commit changes neither it nor a check that needs it. So an
  /// outage, or a bad value in another store, holds up no other commit.
  ///
  /// - Throws: `ReconcileError.uncompiled` if a service that has a new secret does not answer.
  func secretWrites(of compilation: Compilation, _ marks: MarkPlan) async throws
    -> SecretWrites
  {
    let opened = await secrets.open(compilation, of: actual.source)
    let needsHead = !actual.locked.isEmpty || opened.firstFailure != nil
    let head = needsHead ? await compileLive() : nil
    let before = head?.keySpace ?? .empty
    let passed = Set(head?.deferredChecks.map(\.identity) ?? [])
    let checks =
      needsHead ? compilation.deferredChecks.filter { !passed.contains($0.identity) } : []
    let needed = Set(checks.flatMap(\.value.secrets).map(\.secret))
    try await assumeLocked(hold: before)
    var writes = SecretWrites()
    for key in opened.keys {
      let isUnchanged = before[key.path]?.secret.map(key.template.opensLike) ?? false
      switch key.value {
      case .success where isUnchanged && actual.items[key.path]?.secrecy == .locked: break
      case .success(let value):
        if !isStored(value, at: key.path) || marks.retypes(key.path) {
          writes.values[key.path] = value
        }
      case .failure
      where isUnchanged && needed.isDisjoint(with: key.template.value.secrets.map(\.secret)): break
      case .failure(let failure) where failure.kind == .invalid: writes.findings += failure.findings
      case .failure where options.plansAhead:
        if before[key.path]?.secret != key.template { writes.values[key.path] = .unknown }
      case .failure(let failure) where failure.kind == .unavailable:
        throw ReconcileError.uncompiled(failure.message)
      case .failure(let failure): writes.findings += failure.findings
      }
    }
    writes.findings = Set(writes.findings).sortedByPlace()
    writes.record = opened.record { writes.values[$0] != nil }
    if writes.findings.isEmpty { noteLook(at: opened) }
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
      guard case .success(let value) = key.value, actual.locked.isEmpty else { return true }
      return !isStored(value, at: key.path)
    }
    let own: Set<Int64> = try await ownWrites(of: doubtful.map(\.path))
    for key in doubtful {
      let stored = actual.items[key.path]
      let found = DriftedKey(path: key.path, revision: stored?.modRevision)
      let isOurs = stored.map { own.contains($0.modRevision) } ?? false
      guard case .success = key.value, actual.locked.isEmpty else {
        if !isOurs { drift.stuck.append(found) }
        continue
      }
      if isOurs { drift.outdated.append(found) } else { drift.changed.append(found) }
    }
    return drift
  }

  private func isStored(_ value: Plaintext, at path: ConfigPath) -> Bool {
    guard let item = actual.items[path], actual.isOwned(item), item.holds(value.exposed) else {
      return false
    }
    return item.secrecy != .plain || secrets.access.allowsUnencrypted
  }

  /// Notes what kept secrets from being compared, and when they are to be compared again.
  private func noteLook(at opened: OpenedKeys) {
    let locked = actual.locked.isEmpty ? nil : "the store's master key is unavailable"
    report.secretProblem = (opened.firstFailure?.message ?? locked).map {
      "secrets are not compared: \($0)"
    }
    secrets.nextLook =
      report.secretProblem != nil
      ? .zero : opened.versions.isEmpty ? nil : clock.uptime() + secrets.access.refresh
  }

  /// Compiles the live files; nil if the source lacks them.
  func compileLive() async -> Compilation? {
    await liveTree().map { compileValues($0, cache: cache) }
  }

  func liveTree() async -> SourceTree? {
    guard let files: LiveFiles = actual.liveFiles else { return nil }
    return try? await FileHistory(of: source, cache: cache).tree(of: files)
  }
}

extension OpenedKeys {
  fileprivate var firstFailure: Failure? {
    keys.lazy.compactMap { if case .failure(let failure) = $0.value { failure } else { nil } }.first
  }

  /// The keys that have opened.
  var values: [ConfigPath: Plaintext] {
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

extension SourceRun {
  /// Takes the locked keys that this source wrote last, and that are no secrets, to have their values in `keys`.
  func assumeLocked(hold keys: KeySpace) async throws {
    let own: Set<Int64> = try await ownWrites(of: Array(actual.locked))
    for path in actual.locked {
      guard let item = actual.items[path], item.secrecy == .locked, own.contains(item.modRevision),
        let known = keys[path], known.secret == nil
      else { continue }
      actual.items[path]?.secrecy = .encrypted(Plaintext(known.value))
    }
  }

  /// Returns the revisions at which the source wrote the current versions of some keys.
  private func ownWrites(of paths: [ConfigPath]) async throws -> Set<Int64> {
    let revisions: Set<Int64> = Set(paths.compactMap { actual.items[$0]?.modRevision })
    return try await reader.ownRevisions(among: revisions, in: &actual)
  }
}
