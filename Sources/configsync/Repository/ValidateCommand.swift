import ArgumentParser
import Checkout
import Compiler
import Foundation
import GitSource
import Operations
import RecordModel

struct ValidateCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "validate",
    abstract: "Compile a configuration and report all errors and warnings.",
    discussion: """
      Without --rev, validates the working tree, including uncommitted files. With --rev, \
      validates the commit as the reconciler would: after its merge into --base or, without --base, \
      after the earlier commits of its branch. Owners are checked only with --rev.

      Exits with 1 if there are errors, and 2 if the repository can't be read.

      Examples:
        configsync validate my-config
        configsync validate --rev HEAD --base origin/main
      """)

  enum Format: String, ExpressibleByArgument, CaseIterable {
    case text, json, sarif, junit, github, codequality
  }

  @OptionGroup var folder: FolderOptions
  @OptionGroup var cache: CacheOptions

  @Option(help: "A branch, tag, commit, revision or time. Default: the working tree.")
  var rev: String?

  @Option(help: "With --rev: the branch to merge into, or the ID of the live commit.")
  var base: String?

  @Option(name: .shortAndLong, help: "text, json, sarif, junit, github or codequality (GitLab).")
  var output = Format.text

  @Flag(help: "Treat warnings as errors. With --base, only those that the change adds.")
  var strict = false

  @Option(
    help: .init(
      "The message of the coming commit, as a commit-msg hook gets it.", valueName: "file"))
  var messageFile: String?

  @Flag(help: "Revalidate the working tree whenever a file changes, until interrupted.")
  var watch = false

  @OptionGroup var trust: TrustOptions
  @OptionGroup var color: ColorOptions

  func validate() throws {
    if base != nil, rev == nil { throw ValidationError("--base requires --rev") }
    if messageFile != nil, rev != nil {
      throw ValidationError("--message-file can't be used with --rev")
    }
    guard watch, rev != nil || output != .text else { return }
    throw ValidationError("--watch can't be used with --rev or -o")
  }

  func run() async throws {
    if watch { try await watchForever() }
    guard try await show() else { throw CommandFailure(.no, "") }
  }

  /// Prints the findings.
  ///
  /// - Returns: true if there is no error.
  private func show() async throws -> Bool {
    let (repository, cache) = (try folder.open(), try cache.makeCache(for: .review))
    // The process ends after one run, which is faster than freeing each key.
    if !watch { _ = Unmanaged.passRetained(cache) }
    let rev: String? = try await repository.gitName(of: rev)
    let base: String? = try await repository.gitName(of: base)
    let judged = try await ProgressLine.counting(cache) {
      if let messageFile {
        return try await JudgedTree(
          workingTreeOf: repository, message: message(in: messageFile), cache)
      }
      return try await JudgedTree(
        at: rev, of: repository, since: base, trusting: trust.signers,
        pullRequest: PullRequestFacts(environment: ProcessInfo.processInfo.environment), cache)
    }
    judged.noteMissingParent()
    judged.merge?.printNotes(beside: judged.verdict)
    var review = SourceReview(cache: cache)
    let (compilation, standing) = try await reviewed(judged, by: &review, cache: cache)
    noteIfUnused(in: repository, compilation)
    var shown = compilation
    // Code scanning takes a diagnostic that a report lacks as fixed.
    if [.text, .github].contains(output) { shown.diagnostics.removeAll(where: standing.contains) }
    var qualified: Compilation = shown
    qualified.diagnostics = shown.diagnostics.map(repository.directory.qualified)
    switch output {
    case .json: try printJSON(JSONReport(qualified))
    case .sarif: try printJSON(SARIFReport(qualified.diagnostics))
    case .codequality: try printJSON(CodeQualityReport(qualified.diagnostics))
    case .junit: print(JUnitReport.render(qualified.diagnostics), terminator: "")
    case .github:
      print(GitHubReport.render(qualified.diagnostics), terminator: "")
      print(summary(of: compilation, standing: standing, review, judged.verdict))
    case .text:
      print(
        render(shown, of: judged.tree, in: repository.directory, color.style()),
        terminator: "")
      print(summary(of: compilation, standing: standing, review, judged.verdict))
      if compilation.fileCount == 0, !compilation.diagnostics.hasErrors,
        judged.tree.file(at: Settings.fileName) == nil
      {
        print("configsync.yaml not found: run 'configsync init' to create a starter repository")
      }
    }
    return !compilation.diagnostics.hasErrors
  }

  private func message(in path: String) throws -> String {
    guard let bytes = FileManager.default.contents(atPath: path) else {
      throw CommandFailure(.unknown, "can't read the commit message in '\(printableLine(path))'")
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Warns if the argument is a file that no rule reads, since "valid" then says nothing about it.
  private func noteIfUnused(in repository: GitRepository, _ compilation: Compilation) {
    guard let file: String = folder.file, let keys: KeySpace = compilation.keySpace,
      !file.hasSuffix(Settings.fileName),
      KeySelection(ofFile: file, in: repository, keys: keys) == nil
    else { return }
    printError(
      "configsync: note: no key comes from '\(printableLine(file))'. If one should, check 'root' and 'ignore' in configsync.yaml"
    )
  }

  /// Returns the compilation with the warnings of the review. With `--strict`, new warnings become errors, and
  /// those that the base has are returned as standing.
  private func reviewed(_ judged: JudgedTree, by review: inout SourceReview, cache: CompileCache)
    async throws -> (Compilation, standing: Set<Diagnostic>)
  {
    var reviewed: Compilation = judged.compilation
    // The warnings about a broken base are not for this change to fix.
    if judged.verdict?.isUnrelated == true, reviewed.keySpace == nil {
      reviewed.diagnostics.removeAll { $0.severity != .error }
      return (reviewed, [])
    }
    reviewed.diagnostics = try await judged.diagnostics(by: &review, cache: cache)
    let warnings =
      strict ? try await StrictWarnings(among: reviewed.diagnostics, of: judged, cache: cache) : nil
    let errors = warnings?.failing ?? []
    for index in reviewed.diagnostics.indices where errors.contains(reviewed.diagnostics[index]) {
      reviewed.diagnostics[index].severity = .error
    }
    var seals = SealReview()
    reviewed.diagnostics += seals.warnings(about: reviewed, of: judged.tree)
    return (reviewed, warnings?.standing ?? [])
  }

  private func summary(
    of compilation: Compilation, standing: Set<Diagnostic>, _ review: SourceReview,
    _ verdict: MergeVerdict?
  )
    -> String
  {
    let errors = compilation.diagnostics.count { $0.severity == .error }
    let warnings = compilation.diagnostics.count { $0.severity == .warning }
    let known = compilation.diagnostics.count(where: standing.contains)
    let more =
      (warnings > known ? ", " + counted(warnings - known, "warning") : "")
      + (known > 0 ? ", " + counted(known, "warning") + " that the base has, too" : "")
    if errors == 0, compilation.keySpace == nil, verdict?.isUnrelated == true {
      return
        "not affected: the base has errors, but the change touches none of this source's inputs"
    }
    if errors == 0 {
      let condition: String =
        verdict?.presumedApprovers.isEmpty == false ? " " + MergeVerdict.ownerCondition : ""
      let files = "\(compilation.fileCount) file\(compilation.fileCount == 1 ? "" : "s")"
      let keys = compilation.keySpace?.count ?? 0
      return "valid\(condition): \(files), \(keys) key\(keys == 1 ? "" : "s")\(more)"
        + unpublished(review)
    }
    return "invalid: \(errors) error\(errors == 1 ? "" : "s")\(more)"
  }

  /// Limit of file kinds that the summary names.
  private static let shownKinds = 5

  private func unpublished(_ review: SourceReview) -> String {
    guard !review.unpublished.isEmpty else { return "" }
    let count = review.unpublished.reduce(0) { $0 + $1.count }
    let kinds = review.unpublished.prefix(ValidateCommand.shownKinds)
      .map { "\($0.count) \(printableLine($0.kind))" }.joined(separator: ", ")
    let more = review.unpublished.count > ValidateCommand.shownKinds ? ", …" : ""
    return "\nnot published by any rule: \(count) file\(count == 1 ? "" : "s") (\(kinds)\(more))"
  }

  private func watchForever() async throws -> Never {
    var watch = try WorkingTreeWatch(of: folder.open())
    while true {
      if isatty(STDOUT_FILENO) == 1 { print("\u{1b}[2J\u{1b}[H", terminator: "") }
      do {
        _ = try await show()
      } catch let error as OperationError {
        // A file can disappear while it is read, as in a branch switch. The next change retries.
        printError(ConfigSync.errorLine(printableLine("\(error)")))
      }
      fflush(nil)
      try await watch.waitForChange()
    }
  }
}

/// Returns the findings of a compilation as text, with the source lines that they are about.
func render(
  _ compilation: Compilation, of tree: SourceTree, in directory: SourceDirectory,
  _ style: HumanRenderer.Style
) -> String {
  let renderer = HumanRenderer(style) { path in
    guard let path: String = directory.relative(path), let file = tree.file(at: path),
      file.kind == .file,
      file.byteCount <= CompilerLimits.fileBytes
    else { return nil }
    // An unreadable file has a finding of its own, which needs no source line.
    return try? file.bytes()
  }
  return renderer.render(compilation.diagnostics.map(directory.qualified))
}
