import Checkout
import Compiler
import ConfigModel
import Foundation
import GitSource

/// Carries out `set`, `unset` or `secret seal`: in the working tree, or as a commit for the remote.
struct KeyEditor {
  /// The guards that `[allow-prune]` waives.
  private static let pruneCodes: [DiagnosticCode] = [.pruneLimit, .pruneEmpty, .composeRemoved]

  let request: KeyRequest
  var message: EditMessage
  var sealer: KeyEdit.Sealer?
  private let options: EditOptions

  init(_ request: KeyRequest, options: EditOptions) {
    self.request = request
    self.options = options
    message = options.commitMessage
  }

  var flags: DeliveryOptions { options.flags }
  var form: OutputOptions { options.form }
  var cluster: ClusterOptions { options.cluster }
  var dryRun: Bool { options.dryRun }

  var delivery: Delivery {
    Delivery(
      noun: "change", flags: flags, git: options.git, cluster: cluster,
      prefersRemote: flags.namesRemote, requiresProvider: true, guessesNoBranch: true)
  }

  func run() async throws {
    do {
      guard flags.namesRemote else { return try await editWorkingTree() }
      try await ForegroundGit.allowingPrompts { try await publish() }
    } catch {
      throw Delivery.failure(of: error)
    }
  }

  /// Returns the edit of some files, whose history is not checked yet.
  func edit(_ tree: SourceTree, of repository: GitRepository, cache: CompileCache) throws -> KeyEdit
  {
    try repository.requireSingleSource(in: tree)
    let edit: KeyEdit
    do {
      edit = try KeyEdit(request, in: tree, cache: cache, sealer: sealer)
    } catch let error as EditableFile.Problem {
      throw CommandFailure(.no, "nothing was written: " + printableLine(error.description))
    }
    try check(edit.after, of: edit, in: repository)
    return edit
  }

  /// - Throws: `CommandFailure` after printing the errors of the edited files.
  func check(_ compilation: Compilation, of edit: KeyEdit, in repository: GitRepository) throws {
    guard compilation.keySpace == nil else { return }
    var errors: Compilation = compilation
    errors.diagnostics.removeAll { $0.severity != .error }
    printError(
      render(
        errors, of: edit.tree, in: repository.directory, options.color.style(of: STDERR_FILENO)))
    let needsConsent: Bool =
      !edit.unsetKeys.isEmpty && errors.diagnostics.contains { Self.pruneCodes.contains($0.code) }
    throw CommandFailure(
      .no,
      "nothing was written, because "
        + (edit.before.keySpace == nil ? "the files are invalid" : "the result would be refused")
        + (needsConsent && !message.allowsPrune ? ". If this is intended, pass --allow-prune" : ""))
  }

  func report(of edit: KeyEdit, in repository: GitRepository) -> EditReport {
    EditReport(
      edit, message: message, in: repository.directory, form: form, style: options.color.style())
  }

  private func editWorkingTree() async throws {
    guard try GitRemote(flags.repo) == nil else {
      throw CommandFailure(
        .unknown, "a remote repository has no working tree: add --push or --pull-request")
    }
    let repository = try GitRepository.nearest(to: flags.repo, path: flags.path)
    // Commands that run at once would each write the file without the other's edit.
    let lock: Int32 = open(repository.gitDirectory, O_RDONLY | O_CLOEXEC)
    defer { close(lock) }
    flock(lock, LOCK_EX)
    let cache = CompileCache(for: .review)
    let tree: SourceTree = try await JudgedTree.workingTree(of: repository)
    let edit: KeyEdit = try edit(tree, of: repository, cache: cache)
    var report: EditReport = report(of: edit, in: repository)
    guard !edit.files.isEmpty else {
      report.printChanges()
      return try report.finish("Nothing to change: the files have these values.")
    }
    let judged = try await JudgedTree(workingTreeOf: repository, edited: edit.tree, cache)
    try check(judged.compilation, of: edit, in: repository)
    // A working tree has no message that could give consent, so these guards only warn here.
    let guards: [Diagnostic] = judged.compilation.diagnostics.filter {
      !edit.unsetKeys.isEmpty && Self.pruneCodes.contains($0.code)
    }
    if !message.allowsPrune {
      report.addedWarnings.removeAll { warning in
        warning.code == .layerRemoved && guards.contains { $0.span.file == warning.span.file }
      }
      report.addedWarnings += guards
    }
    if !dryRun { try repository.write(files: edit.files, of: edit.tree, replacing: tree) }
    report.printChanges()
    let consent: String =
      message.allowsPrune || !guards.isEmpty ? ", with '[allow-prune]' in the title," : ""
    try report.finish(
      dryRun
        ? "dry run: nothing was changed"
        : "Edited \(counted(edit.files.count, "file")). Commit \(edit.files.count == 1 ? "it" : "them")\(consent) to publish the change."
    )
  }
}
