package import Compiler
package import ConfigSyncClient
package import GitSource
import Reconciler
package import RecordModel

/// Compiles a working tree for a local consumer, at first and after each save.
package actor WorkingTreeFeed {
  package enum Event: Sendable {
    /// The files have errors, so the keys stay as they are.
    case invalid(Compilation, SourceTree)
    case unreadable(reason: String)
    /// The values of these keys are left out, because their secrets can't be opened. Each key comes once.
    case omitted([ConfigPath])
  }

  private let repository: GitRepository
  private let secrets: SecretSettings
  private let report: @Sendable (Event) -> Void
  private let cache = CompileCache()
  private var watch: WorkingTreeWatch?
  /// The last report of an error, which a save of another file must not repeat.
  private var lastProblem: String?
  private var named: Set<ConfigPath> = []

  package init(
    of repository: GitRepository, secrets: SecretSettings,
    report: @escaping @Sendable (Event) -> Void
  ) {
    self.repository = repository
    self.secrets = secrets
    self.report = report
  }

  /// See `LocalKeys.Feed`.
  ///
  /// - Throws: `OperationError` if the first version is invalid or can't be read.
  package func keys(after revision: Int64, in scopes: [(folder: String, key: String?)]) async throws
    -> LocalKeys
  {
    if revision == 0 {
      watch = try WorkingTreeWatch(of: repository)
      guard let keys: LocalKeys = try await compile(revision: 1, scopes: scopes) else {
        throw OperationError(.refused, "the configuration is invalid")
      }
      return keys
    }
    while var current: WorkingTreeWatch = watch {
      try await current.waitForChange()
      watch = current
      do {
        if let keys: LocalKeys = try await compile(revision: revision + 1, scopes: scopes) {
          return keys
        }
      } catch {
        // A file can disappear while it is read, as in a branch switch. The next change retries.
        if isNew(problem: "\(error)") { report(.unreadable(reason: "\(error)")) }
      }
    }
    throw CancellationError()
  }

  private func isNew(problem: String) -> Bool { exchange(&lastProblem, with: problem) != problem }

  /// Returns nil if the files have errors.
  private func compile(revision: Int64, scopes: [(folder: String, key: String?)]) async throws
    -> LocalKeys?
  {
    defer { repository.closeFiles() }
    let judged = try await JudgedTree(workingTreeOf: repository, cache)
    try repository.requireSingleSource(in: judged.tree)
    var compilation: Compilation = judged.compilation
    func isWanted(_ key: ConfigPath) -> Bool {
      scopes.contains { key.text.utf8.starts(with: $0.folder.utf8) || key.text == $0.key }
    }
    if let all: KeySpace = compilation.keySpace {
      // The secrets of other prefixes are neither opened nor named.
      compilation.keySpace = KeySpace(
        all.items.filter { isWanted($0.key) }.map { ($0.key, $0.value) })
      var access: SecretAccess = secrets.access(beside: nil)
      access.omit = { _ in }
      var stage = SecretStage(access)
      let wanted: KeySpace = compilation.keySpace ?? .empty
      compilation = await stage.publishable(compilation, of: compilation.settings.name)
      let opened: OpenedKeys = await stage.open(compilation, of: compilation.settings.name)
      compilation.diagnostics += opened.errors
      if opened.errors.isEmpty, let keys: KeySpace = compilation.keySpace {
        lastProblem = nil
        var local = LocalKeys(
          revision: revision, keys: keys, secrets: opened.values,
          marks: compilation.settings.publishesTypes
            ? all.marks(under: compilation.settings.prefix) : [:])
        let omitted: [ConfigPath] = wanted.changedFields(since: keys)
        local.omitted = omitted.map { Array($0.text.utf8) }
        if case let new = omitted.filter({ named.insert($0).inserted }), !new.isEmpty {
          report(.omitted(new))
        }
        return local
      }
    }
    compilation.diagnostics.removeAll { $0.severity != .error }
    if isNew(problem: "\(compilation.diagnostics)") { report(.invalid(compilation, judged.tree)) }
    return nil
  }
}

extension LocalKeys {
  fileprivate init(
    revision: Int64, keys: KeySpace, secrets: [ConfigPath: Plaintext],
    marks: [MarkSubject: TypeMark]
  ) {
    self.init(revision: revision)
    values = keys.items.map { key, item in
      (
        Array(key.text.utf8),
        ConfigKeys.Entry(secrets[key]?.exposed ?? item.value, isSecret: item.secret != nil)
      )
    }
    self.marks = marks.map { ($0.key.markKey, Array($0.value.rawValue.utf8)) }
  }
}
