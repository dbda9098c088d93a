import ArgumentParser
import Compiler
import ConfigModel
import Daemon
import Foundation
import GitSource

struct SetCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "set", abstract: "Change a key's value in the file where it belongs.",
    discussion: """
      Edits the working tree, and needs no cluster. Only the named keys change, and those that refer \
      to them: an inherited value is overridden in the environment's own file. Comments and types stay. \
      Give a list as JSON, and put '--' before the keys if a value other than a number begins with '-'.

      With --push or --pull-request, the edit becomes a commit on top of the remote's branch instead.

      Exits with 1, and writes nothing, if the result is invalid, would change other keys, \
      or would publish a rejected commit.

      Examples:
        configsync set staging/orders/timeout 2
        configsync set production/orders/timeout --from staging/orders/timeout --pull-request github
        configsync set production/api/replicas 6 production/worker/replicas 4 --push --wait -m 'Sale'
      """)

  /// The parser takes a negative number for a flag, unless it has this prefix, which no real argument can contain.
  private static let shield: String = "\0"

  @Argument(
    help: ArgumentHelp("Pairs of key and value, which are one change.", valueName: "key value"))
  var words: [String]

  @Option(
    help: ArgumentHelp(
      "Copy the value of this key, as it is written. Repeat it for each key to set.",
      valueName: "key"))
  var from: [String] = []

  @Flag(help: "Allow keys that don't exist yet. Their values are read as YAML.")
  var new: Bool = false

  @Flag(help: "Edit the layer that defines the value, and so all keys that inherit it.")
  var shared: Bool = false

  @OptionGroup var flags: DeliveryOptions

  @Option(name: [.long, .customShort("m")], help: "The reason, for the commit message.")
  var reason: String?

  @Flag(help: "Show the keys that would change, and change nothing.")
  var dryRun: Bool = false

  @OptionGroup var form: OutputOptions
  @OptionGroup var color: ColorOptions
  @OptionGroup(title: "Git credentials (a clone uses its own Git configuration)")
  var git: GitCredentialOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  var delivery: Delivery {
    Delivery(
      noun: "change", flags: flags, git: git, cluster: cluster, prefersRemote: flags.namesRemote,
      requiresProvider: true, guessesNoBranch: true)
  }

  var request: KeyRequest {
    let words: [String] = words.map { String($0.trimmingPrefix(Self.shield)) }
    var request = KeyRequest(
      assignments: from.isEmpty
        ? stride(from: 0, to: words.count, by: 2).map {
          .init(key: words[$0], value: .text(words[$0 + 1]))
        }
        : zip(words, from).map { .init(key: $0, value: .copy(from: $1)) })
    request.scope = shared ? .shared : .document
    request.allowsNewKeys = new
    return request
  }

  var message: String? { reason.map { String($0.trimmingPrefix(Self.shield)) } }

  /// Returns a command line of `set` in which the parser reads negative numbers as values.
  static func shieldingNumbers(in arguments: [String]) -> [String] {
    guard arguments.first == configuration.commandName else { return arguments }
    return arguments.map { $0.prefixMatch(of: /-\.?[0-9]/) == nil ? $0 : shield + $0 }
  }

  /// The errors quote no word, since one may be a secret.
  func validate() throws {
    try OperatorOptions.validate(source: flags.source, reason: message, by: nil)
    guard from.isEmpty || from.count == words.count else {
      throw ValidationError("with --from, name no values, and give one --from for each key")
    }
    guard !from.isEmpty || words.count.isMultiple(of: 2) && !words.allSatisfy({ $0.contains("=") })
    else {
      throw ValidationError(
        "give each key and its value as two arguments, and quote a value that has spaces")
    }
    guard
      flags.namesRemote
        || !flags.wait && reason == nil && flags.branch == nil && flags.source == nil
    else {
      throw ValidationError(
        "--wait, --reason, --branch and --source are for a commit: add --push or --pull-request")
    }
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
      edit = try KeyEdit(request, in: tree, cache: cache)
    } catch {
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
      render(errors, of: edit.tree, in: repository.directory, color.style(of: STDERR_FILENO)))
    throw CommandFailure(
      .no,
      "nothing was written, because "
        + (edit.before.keySpace == nil ? "the files are invalid" : "the result would be refused"))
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
    let report = SetReport(edit, in: repository.directory, form: form, style: color.style())
    guard !edit.files.isEmpty else {
      return try report.finish("Nothing to change: the files have these values.")
    }
    let judged = try await JudgedTree(workingTreeOf: repository, edited: edit.tree, cache)
    try check(judged.compilation, of: edit, in: repository)
    if !dryRun { try repository.write(files: edit.files, of: edit.tree, replacing: tree) }
    report.printChanges()
    try report.finish(
      dryRun
        ? "dry run: nothing was changed"
        : "Edited \(counted(edit.files.count, "file")). Commit \(edit.files.count == 1 ? "it" : "them") to publish the change."
    )
  }
}
