import ArgumentParser

/// The point in history that a command is about, as its argument or as `--rev`.
struct PointOptions: ParsableArguments {
  @Argument(help: ArgumentHelp("A commit, a revision or a time.", valueName: "rev"))
  var positional: String?

  @Option(help: "The same as the argument.")
  var rev: String?

  var name: String? { positional ?? rev }

  func validate() throws {
    guard positional == nil || rev == nil else {
      throw ValidationError("name only one commit or revision")
    }
  }
}
