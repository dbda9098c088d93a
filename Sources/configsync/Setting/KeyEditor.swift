import Checkout
import Compiler
import ConfigModel
import Foundation
import GitSource
import Operations
import RecordModel

/// Carries out `set`, `unset` or `secret seal`: in the working tree, or as a commit for the remote.
struct KeyEditor {
  let request: KeyRequest
  var message: EditMessage
  var sealer: KeyEdit.Sealer?
  private let options: EditOptions

  init(_ request: KeyRequest, options: EditOptions) {
    self.request = request
    self.options = options
    message = options.commitMessage
  }

  private var flags: DeliveryOptions { options.flags }
  private var dryRun: Bool { options.dryRun }

  func run() async throws {
    do {
      guard let route: Delivery.Route = try flags.route() else {
        return try await editWorkingTree()
      }
      try await ForegroundGit.allowingPrompts { try await publish(by: route) }
    } catch let invalid as InvalidEdit {
      throw try RefusedEdit.reporting(
        failure(of: invalid), with: invalid.compilation.diagnostics, as: options.form)
    } catch {
      throw try RefusedEdit.reporting(CommandFailure.ofDelivery(error), as: options.form)
    }
  }

  /// Prints the errors of the edited files.
  private func failure(of invalid: InvalidEdit) -> CommandFailure {
    let (edit, errors) = (invalid.edit, invalid.compilation)
    printError(
      render(errors, of: edit.tree, in: invalid.directory, options.color.style(of: STDERR_FILENO)))
    let needsConsent: Bool =
      !edit.unsetKeys.isEmpty && errors.diagnostics.contains { $0.code.waiver == .prune }
    return CommandFailure(
      .no,
      "nothing was written, because "
        + (edit.before.keySpace == nil ? "the files are invalid" : "the result would be refused")
        + (needsConsent && !message.allowsPrune ? ". If this is intended, pass --allow-prune" : ""))
  }

  private func report(of edit: KeyEdit, in repository: GitRepository) -> EditReport {
    EditReport(
      edit, message: message, in: repository.directory, form: options.form,
      style: options.color.style())
  }

  func delivery(by route: Delivery.Route) throws -> Delivery {
    try Delivery(
      of: .change, by: route, flags: flags, git: options.git, cluster: options.cluster,
      form: options.form)
  }

  /// Makes the edit on top of the remote's branch, and pushes or proposes it.
  private func publish(by route: Delivery.Route) async throws {
    let editing: EditDelivery = try await EditDelivery(
      request, message: message, sealer: sealer,
      through: try delivery(by: route), cache: CompileCache(for: .review))
    var plan: EditDelivery.Plan = try await editing.plan()
    let emptied: [Readership] = await readers(emptiedBy: plan.edit)
    let handover: Handover = dryRun ? .nothing : try await editing.publish(&plan)
    var report: EditReport = report(of: plan.edit, in: editing.repository)
    report.emptied = emptied
    report.add(plan, of: editing.sourceName(of: plan), after: handover)
    if plan.newCommit != nil || !plan.edit.warnings.isEmpty || request.promotion != nil
      || flags.wait && plan.coverage.warning != nil
    {
      report.printChanges()
    }
    guard !dryRun else {
      return try report.finish(
        plan.newCommit == nil ? editing.unchanged.message : "dry run: nothing was changed")
    }
    try await report.finish(editing.outcome(of: plan, after: handover))
  }

  /// A push has no plan or check that would name these instances.
  private func readers(emptiedBy edit: KeyEdit) async -> [Readership] {
    let removed: [ConfigPath] = edit.diff.changes.filter { $0.new == nil }.map(\.key)
    guard !removed.isEmpty, let keys: KeySpace = edit.after.keySpace,
      let consumers: RunningConsumers = await options.cluster.consumersIfConfigured()
    else { return [] }
    return Readership.all(
      emptiedByRemoving: removed, leaving: keys, among: consumers.recordsAfterNote())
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
    let edit: KeyEdit = try repository.edit(tree, for: request, sealer: sealer, cache: cache)
    var report: EditReport = report(of: edit, in: repository)
    guard !edit.files.isEmpty else {
      report.printChanges()
      return try report.finish("Nothing to change: the files have these values.")
    }
    try InvalidEdit.check(edit.refusal, of: edit, in: repository)
    // An edit checks its own mistakes, and must not fail for those of other uncommitted changes.
    let judged = try await JudgedTree(
      workingTreeOf: repository, edited: edit.tree, waivers: [.ambiguous, .plaintext], cache)
    try InvalidEdit.check(judged.compilation, of: edit, in: repository)
    // A working tree has no message that could give consent, so these guards only warn here.
    let guards: [Diagnostic] = judged.compilation.diagnostics.filter {
      !edit.unsetKeys.isEmpty && $0.code.waiver == .prune
    }
    if !message.allowsPrune { report.addedWarnings += guards }
    report.addedWarnings += judged.compilation.diagnostics.filter {
      $0.code == .policyViolation && !report.addedWarnings.contains($0)
    }
    if !edit.copiedKeys.isEmpty {
      // A repository may have no commit yet.
      try await delivery(by: .currentBranch).checkCopies(
        of: edit, in: tree, at: try? repository.resolve(), of: repository, cache: cache)
    }
    if !dryRun { try repository.write(files: edit.files, of: edit.tree, replacing: tree) }
    report.printChanges()
    let waivers: [Waiver?] = [
      message.allowsPrune || edit.waivesLostLayer || !guards.isEmpty ? .prune : nil,
      request.allowsPlaintext ? .plaintext : nil,
    ]
    let tags: String = waivers.compactMap { $0?.tag }.joined(separator: " ")
    let consent: String = tags.isEmpty ? "" : ", with '\(tags)' in the title,"
    let start: String =
      "Edited \(counted(edit.files.count, "file")). Commit \(edit.files.count == 1 ? "it" : "them")"
    let title: String? = request.promotion.map { $0.title + (tags.isEmpty ? "" : " " + tags) }
    try report.finish(
      dryRun
        ? "dry run: nothing was changed"
        : start + (title.map { " as '\($0)'" } ?? consent) + " to publish the change.")
  }
}
