import ArgumentParser
import Compiler
import ConfigModel
import Daemon
import GitSource

struct RollbackCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rollback", abstract: "Write the commit that undoes another.",
    discussion: """
      The new commit is reconciled like any other, and survives every later sync. If the \
      reconciler would refuse it, nothing is written.

      Exit code 1: it conflicts with later changes, or would be refused.

      Examples:
        configsync rollback 3f2a91c
        configsync rollback --to v1.4
      """)

  /// Trailer that allows a commit to delete more keys than the `prune` limit.
  private static let pruneTrailer = "\nConfigsync-Allow-Prune: true\n"

  @OptionGroup var repository: RepositoryOptions

  @Argument(help: "The commit to undo.")
  var commit: String?

  @Option(help: "Restore the whole state of this commit instead.")
  var to: String?

  @Flag(help: "Let the commit delete more keys than 'prune' allows.")
  var allowPrune = false

  @Flag(help: "Write the commit though the reconciler would refuse it.")
  var force = false

  @Flag(help: "Push the commit to where the branch came from.")
  var push = false

  func validate() throws {
    guard (commit == nil) != (to == nil) else {
      throw ValidationError("name a commit to undo, or --to with one to return to")
    }
  }

  func run() async throws {
    let repository = try repository.open()
    guard try await write(repository), push else { return }
    do {
      try await repository.push()
    } catch {
      throw CommandFailure(
        .unknown, "the commit is written, and was not pushed; push it by 'git push': \(error)")
    }
    print("pushed")
  }

  /// Writes the commit that undoes changes.
  ///
  /// - Returns: false if there was nothing to undo.
  private func write(_ repository: GitRepository) async throws -> Bool {
    do {
      var undoing =
        if let commit {
          try repository.undoing(try repository.resolve(commit))
        } else {
          try repository.restoring(try repository.resolve(to ?? "HEAD"))
        }
      guard !undoing.changesNothing else {
        print("nothing to undo: the newest commit has that content already")
        return false
      }
      if allowPrune { undoing.message += RollbackCommand.pruneTrailer }
      let written = try await repository.write(undoing)
      if !force { try await judge(written) }
      try repository.advance(to: written)
      print("\(written.short)  \(printableLine(try repository.facts(of: written).subject))")
      return true
    } catch let error as GitError {
      let isConflict = if case .conflicts = error { true } else { false }
      throw CommandFailure(isConflict ? .no : .unknown, error.description)
    }
  }

  /// Compiles a commit and checks it as the reconciler does, except for its signature.
  ///
  /// - Throws: `CommandFailure` if the reconciler would refuse the commit.
  private func judge(_ commit: CommitID) async throws {
    let compilation: Compilation
    do {
      let judged: JudgedTree = try await JudgedTree(
        of: commit.text, in: try repository.open(), CompileCache())
      judged.noteMissingParent()
      compilation = judged.compilation
    } catch {
      // The commit is written even if it can't be checked: the operator may be handling an
      // incident.
      return printError("note: it is unknown whether the reconciler takes the commit: \(error)")
    }
    // Only the reconciler knows which keys may sign commits. A missing signature is wrong anyway.
    let errors = compilation.diagnostics.filter {
      $0.severity == .error && !$0.code.isOfSignatures
    }
    guard let first = errors.first else { return }
    let way =
      errors.allSatisfy { $0.code == .pruneLimit }
      ? "if the keys are to go, say so with --allow-prune" : "--force writes it all the same"
    throw CommandFailure(
      .no,
      "the reconciler would refuse this commit, so that nothing was written: "
        + "\(printableLine(first.message)) [\(first.code.rawValue)]; \(way)")
  }
}

extension DiagnosticCode {
  /// True for findings that depend on the trusted keys.
  fileprivate var isOfSignatures: Bool {
    [.signatureUntrusted, .signatureInvalid, .signatureUnchecked].contains(self)
  }
}
