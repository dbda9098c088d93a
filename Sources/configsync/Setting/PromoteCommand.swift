import ArgumentParser
import Compiler
import GitSource
import Operations
import RecordModel

struct PromoteCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "promote", abstract: "Repeat a commit's change in another environment.",
    discussion: """
      Sets and unsets each key that the commit or the range has written in one environment, as \
      'set --from' and 'unset' do. Lists secrets, and keys that changed only through a reference or a \
      shared layer, and doesn't copy them.

      Edits the working tree. With --push or --pull-request, the edit becomes a commit on top of the \
      remote's branch instead.

      Exits with 1, and writes nothing, if a key has changed since, if its value was rejected or rolled \
      back, or if the destination has diverged. --push also exits with 1 if the value is not live yet, \
      and with 2 if that is unknown.

      Examples:
        configsync promote HEAD --to production --dry-run
        configsync promote 3f2a91c --to production --new --pull-request
        configsync promote v1.4..HEAD --from staging --to production --push
      """)

  @Argument(help: "A commit, such as an ID or HEAD, or the range A..B of the commits after A.")
  var commit: String?

  @Option(help: ArgumentHelp("The environment to change.", valueName: "environment"))
  var to: String?

  @Option(
    help: ArgumentHelp(
      "The environment whose change is repeated, if the commits change several.",
      valueName: "environment"))
  var from: String?

  @Flag(help: "Allow keys that the environment doesn't have yet.")
  var new: Bool = false

  @Flag(help: "Allow the deletion of keys that inherit no value.")
  var delete: Bool = false

  @Flag(help: "Add '[allow-prune]' to the commit's title, as with 'unset'.")
  var allowPrune: Bool = false

  @Flag(help: "Add '[allow-plaintext]' to the commit's title, as with 'set'.")
  var allowPlaintext: Bool = false

  @OptionGroup var options: EditOptions

  func run() async throws {
    guard let commit, let to else {
      throw CommandFailure(
        .unknown,
        "to repeat a commit's change in another environment, run 'configsync promote COMMIT --to ENVIRONMENT'. "
          + "To approve a rollout, run 'configsync rollout approve COMMIT'")
    }
    var request = KeyRequest(assignments: [])
    request.allowsNewKeys = new
    request.allowsDeletion = delete
    request.allowsPlaintext = allowPlaintext
    request.replacesReferences = true
    let delivery = try KeyEditor(request, options: options).delivery(
      by: options.flags.route() ?? .currentBranch)
    do {
      request.promotion = try await promotion(of: commit, to: to, through: delivery)
    } catch {
      throw try RefusedEdit.reporting(CommandFailure.ofDelivery(error), as: options.form)
    }
    var editor = KeyEditor(request, options: options)
    editor.message.allowsPrune = allowPrune
    do {
      try await editor.run()
    } catch let conflicts as Promotion.Conflicts {
      // The search only improves the advice.
      let start = try? await delivery.startOfRange(resolving: conflicts, cache: CompileCache())
      throw try failure(of: conflicts, advisingRangeAfter: start)
    }
  }

  private static func environment(_ given: String, of flag: String) throws -> String {
    let names = given.split(separator: "/")
    // The rest of a longer prefix would seem to narrow the promotion.
    guard names.count == 1 else {
      throw ValidationError("\(flag) takes the name of an environment, such as production")
    }
    return String(names[0])
  }

  private func promotion(of commit: String, to: String, through delivery: Delivery) async throws
    -> Promotion
  {
    let flags: DeliveryOptions = options.flags
    // Git would take a revision for the start of some commit's ID.
    if commit.count < 7, commit.allSatisfy(\.isNumber),
      (try? GitRepository(flags.repo))?.reference(named: commit) == nil
    {
      throw ValidationError(
        "each cluster has its own revisions, so name the commit that 'configsync log' shows beside \(commit)"
      )
    }
    let promotion = try await delivery.promotion(
      of: commit, from: from.map { try Self.environment($0, of: "--from") },
      to: Self.environment(to, of: "--to"), cache: CompileCache())
    guard promotion.firstKey != nil else {
      for line in promotion.omissionLines { printError(line) }
      throw CommandFailure(
        .no,
        printableLine(
          "nothing was written: \(promotion.name) changes no key\(from.map { " of " + $0 } ?? "") that can be promoted"
        ))
    }
    return promotion
  }

  /// Prints the three values of each key.
  private func failure(of conflicts: Promotion.Conflicts, advisingRangeAfter start: CommitID?)
    throws
    -> CommandFailure
  {
    let promotion: Promotion = conflicts.promotion
    let origin: String = promotion.origin ?? ""
    var refused = RefusedEdit(
      message:
        "nothing was written: \(promotion.destination) has another value than \(origin) had before \(promotion.name). "
        + advice(for: conflicts, rangeAfter: start))
    refused.conflicts = conflicts.rows.map(RefusedEdit.Conflict.init)
    try options.form.show(refused) {
      let labels: [String] = [origin + " before", origin + " after", promotion.destination]
      let width: Int = labels.map(\.count).max() ?? 0
      for row in conflicts.rows {
        print(printableLine("conflict: \(row.key)"))
        for (label, value) in zip(labels, [row.before, row.after, row.found]) {
          let text: String =
            value.map { ValueDiff.visible(TerminalText.lines($0.bytes)) } ?? "(not set)"
          print("  \(printableLine(padded(label, width)))  \(text)")
        }
      }
    }
    return CommandFailure(.no, printableLine(refused.message))
  }

  private func advice(for conflicts: Promotion.Conflicts, rangeAfter start: CommitID?) -> String {
    let promotion = conflicts.promotion
    let (origin, destination) = (promotion.origin ?? "", promotion.destination)
    if let start {
      return "It has an earlier value of \(origin). To promote all changes since then, run "
        + "'configsync promote \(start.short)..\(promotion.commit.commit.short) --from \(Quoting.shellWord(origin)) --to \(Quoting.shellWord(destination))'"
    }
    let lists = conflicts.rows.filter { !$0.isScalar }.map(\.key.text)
    let steps = [
      conflicts.rows.first { $0.isScalar && $0.after != nil }.map {
        "To replace a value, run 'configsync set \(Quoting.shellWord($0.key.text)) --from \(Quoting.shellWord($0.origin.text))'"
      },
      conflicts.rows.first { $0.isScalar && $0.after == nil }.map {
        "To remove a key, run 'configsync unset \(Quoting.shellWord($0.key.text)) --delete'"
      },
      lists.isEmpty
        ? nil
        : "Edit \(shortList(of: lists)) in its file, since the other items may belong to \(destination)",
    ]
    return steps.compactMap(\.self).joined(separator: ". ")
  }
}

extension Promotion {
  /// A line for each reason for which keys are left out.
  var omissionLines: [String] {
    let texts: [(Omission.Reason, String)] = [
      (.secret, "a secret; use 'configsync secret seal' or 'unset'"),
      (.reference, "changed only through a reference"),
      (.sharedLayer, "changed in a shared layer"),
      (.changedBack, "changed and changed back; \(destination) has the value in between"),
    ]
    return texts.flatMap { reason, text in
      omissions.filter { $0.reason == reason }.map {
        printableLine("not promoted: \($0.key) (\(text))")
      }
    }
  }
}
