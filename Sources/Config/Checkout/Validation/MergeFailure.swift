import Compiler
package import RecordModel

/// A way in which a squash or a rebase of a valid pull request goes wrong, or may.
package enum MergeFailure {
  package enum Method: String { case squashed, rebased }

  /// The error is nil if the method can't be tried.
  case refused(Method, Diagnostic?)
  /// A squash needs a word in the title. The error is nil if the title is unknown.
  case title(String, Diagnostic?)
  /// A squash gets the message of the only commit, whose subject lacks a word.
  case subject(String, Diagnostic)
  /// A squash gets this author, who may not make the change.
  case opener(String, Diagnostic)
  case unknownOpener
  /// A rebase gives the key a temporary value.
  case draft(ConfigPath)

  /// The end of a status that starts with "valid if merged".
  package var condition: String {
    switch self {
    case .refused(let method, _): "but not \(method.rawValue)"
    case .title(let word, _): "with \(word) in the title if squashed"
    case .subject(let word, _): "with \(word) in the commit's subject if squashed"
    case .opener, .unknownOpener: "but squash it only if an owner opened it"
    case .draft: "but a rebase publishes a draft, because of 'overwritten: apply'"
    }
  }

  /// A warning, or a note if the verdict depends on something unknown.
  var diagnostic: Diagnostic {
    switch self {
    case .refused(let method, let error):
      Self.warning(
        method, error?.message ?? "its commits can't be tried one by one",
        hint: "use a merge commit")
    case .title(let word, let error?):
      Self.warning(
        .squashed, error.message,
        hint: "use a merge commit, or add '\(word)' to the title of the pull request")
    case .subject(let word, let error):
      Self.warning(
        .squashed, error.message,
        hint:
          "GitHub squashes a single commit under its own subject: add '\(word)' to that, or use a merge commit"
      )
    case .opener(let address, let error):
      Self.warning(
        .squashed, error.message,
        hint:
          "a squash gets the address of the opener's account, \(oneLine(address)): list it in configsync.yaml, or use a merge commit"
      )
    case .title(let word, nil):
      Self.note("to be squashed, the pull request must have '\(word)' in its title")
    case .unknownOpener:
      Self.note(
        "to be squashed, the pull request must be opened by an owner of its keys",
        hint:
          "a squash gets the address of the opener's account, which may differ from that of their commits"
      )
    case .draft(let key):
      Self.note(
        "a rebase merge would publish a draft of '\(key.text)' that a later commit overwrites",
        hint: "squash or merge the pull request, or remove 'overwritten: apply'")
    }
  }

  private static func warning(_ method: Method, _ reason: String, hint: String) -> Diagnostic {
    Diagnostic(
      .mergeMethod, .warning, at: SourceSpan(file: Settings.fileName),
      "the pull request may be refused if it is \(method.rawValue): " + reason, hint: hint)
  }

  private static func note(_ message: String, hint: String? = nil) -> Diagnostic {
    Diagnostic(.mergeMethod, .note, at: SourceSpan(file: Settings.fileName), message, hint: hint)
  }
}
