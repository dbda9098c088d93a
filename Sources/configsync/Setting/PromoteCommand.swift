import ArgumentParser
import Compiler
import GitSource
import Operations
import RecordModel

struct PromoteCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "promote", abstract: "Repeat a commit's change in another environment.",
    discussion: """
      Sets and unsets each key that the commit has written in its one environment, as 'set --from' \
      and 'unset' do. Lists secrets, and keys that changed only through a reference or a shared \
      layer, and doesn't copy them. To approve a staged rollout, use 'rollout approve'.

      Edits the working tree. With --push or --pull-request, the edit becomes a commit on top of the \
      remote's branch instead.

      Exits with 1, and writes nothing, if a key has changed since the commit, if the commit was \
      rejected, or if a key's value in the destination is not the one that the commit replaced.

      Examples:
        configsync promote HEAD --to production --dry-run
        configsync promote 3f2a91c --to production --new --pull-request
      """)

  @Argument(help: "The commit: an ID, or a Git name such as HEAD.")
  var commit: String?

  @Option(help: ArgumentHelp("The environment to change.", valueName: "environment"))
  var to: String?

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
    do {
      request.promotion = try await promotion(
        of: commit, to: String(to.drop { $0 == "/" }.prefix { $0 != "/" }), given: to)
      var editor = KeyEditor(request, options: options)
      editor.message.allowsPrune = allowPrune
      try await editor.run()
    } catch let conflicts as Promotion.Conflicts {
      throw try failure(of: conflicts)
    } catch {
      throw CommandFailure.ofDelivery(error)
    }
  }

  private func promotion(of commit: String, to environment: String, given: String) async throws
    -> Promotion
  {
    // The rest of a longer prefix would seem to narrow the promotion.
    guard given.split(separator: "/").count == 1 else {
      throw ValidationError("--to takes the name of an environment, such as production")
    }
    let flags: DeliveryOptions = options.flags
    // Git would take a revision for the start of some commit's ID.
    if commit.count < 7, commit.allSatisfy(\.isNumber),
      (try? GitRepository(flags.repo))?.reference(named: commit) == nil
    {
      throw ValidationError(
        "each cluster has its own revisions, so name the commit that 'configsync log' shows beside \(commit)"
      )
    }
    let delivery = try Delivery(
      of: .change, by: try flags.route() ?? .currentBranch, flags: flags, git: options.git,
      cluster: options.cluster, form: options.form)
    let promotion: Promotion = try await delivery.promotion(
      of: commit, to: environment, cache: CompileCache())
    guard promotion.firstKey != nil else {
      for line in promotion.omissionLines { printError(line) }
      throw CommandFailure(
        .no,
        "nothing was written: \(promotion.commit.commit.short) changes no key that can be promoted")
    }
    return promotion
  }

  /// Prints the three values of each key.
  private func failure(of conflicts: Promotion.Conflicts) throws -> CommandFailure {
    struct Conflict: Encodable {
      let key: String
      let before, after, found: PrintedValue?
    }
    let promotion: Promotion = conflicts.promotion
    let origin: String = promotion.origin ?? ""
    let rows: [Conflict] = conflicts.rows.map { row in
      Conflict(
        key: row.key.text, before: row.before.map { PrintedValue($0) },
        after: row.after.map { PrintedValue($0) }, found: row.found.map { PrintedValue($0) })
    }
    try options.form.show(["conflicts": rows]) {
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
    return CommandFailure(
      .no,
      printableLine(
        "nothing was written: \(promotion.destination) has another value than \(origin) had before \(promotion.commit.commit.short). "
          + "Copy the keys that you want with 'configsync set KEY --from KEY'"))
  }
}

extension Promotion {
  /// A line for each reason for which keys are left out.
  var omissionLines: [String] {
    let texts: [(Omission.Reason, String)] = [
      (.secret, "a secret; use 'configsync secret seal' or 'unset'"),
      (.reference, "changed only through a reference"),
      (.sharedLayer, "changed in a shared layer"),
    ]
    return texts.flatMap { reason, text in
      omissions.filter { $0.reason == reason }.map {
        printableLine("not promoted: \($0.key) (\(text))")
      }
    }
  }
}
