extension RefusalRecord {
  /// The codes whose messages are about names, limits, settings and people, and quote no value of a file. A
  /// code that is not listed counts as quoting.
  private static let unquotingCodes: [String] = [
    "commit.", "config.", "file.symlink", "file.submodule", "history.", "limit.", "owner.",
    "prune.", "schema.missing-key", "schema.type", "schema.unknown-key", "secret.unopened",
    "signature.", "rollout.", "secret.unsealed", "text.conflict", "value.type", "file.empty",
    "json.empty",
  ]

  /// Removes everything that the findings quote from files. Their places and codes stay.
  ///
  /// A client that may read the record need not have permission to read the keys of those files.
  ///
  /// - Parameters:
  ///   - live: the commit against which this one was validated.
  ///   - directory: the source's directory in the repository.
  package mutating func withholdFileContents(live: CommitID? = nil, directory: String? = nil) {
    for index in findings.indices {
      findings[index].lines = nil
      guard
        let message: String = Self.substitute(
          for: findings[index].message, code: findings[index].code, in: facts.commit, live: live,
          directory: directory)
      else { continue }
      findings[index].hint = nil
      findings[index].message = message
    }
  }

  /// Returns the message that replaces one which may quote a file; nil if it quotes none.
  package static func substitute(
    for message: String, code: String, in commit: CommitID, live: CommitID?, directory: String?
  ) -> String? {
    if unquotingCodes.contains(where: { code.hasPrefix($0) }) { return nil }
    // Only the reconciler can find these errors, and their messages quote nothing.
    if message.hasPrefix(Diagnostic.afterDecryption) { return nil }
    let flags: String =
      (live.map { " --base \($0.short)" } ?? "") + (directory.map { " --path \($0)" } ?? "")
    return withheldStart(of: code) + "run 'configsync validate --rev \(commit.short)\(flags)'"
  }

  fileprivate static func withheldStart(of code: String) -> String {
    "\(code) error; for details, "
  }
}

extension RefusalRecord.Finding {
  /// Returns true if another commit's finding is the same error. A withheld message names its own commit.
  package func isSameError(as other: Self) -> Bool {
    let start: String = RefusalRecord.withheldStart(of: code)
    return (code, file) == (other.code, other.file)
      && (message == other.message || message.hasPrefix(start) && other.message.hasPrefix(start))
  }
}
