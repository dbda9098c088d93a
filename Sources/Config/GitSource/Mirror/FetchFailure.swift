/// Causes of failed fetches, recognized in the error output of Git and ssh.
enum FetchFailure {
  /// Longest part of the output that an error quotes, in characters.
  private static let shownCharacters = 500

  /// Texts in the output of git 2.39, OpenSSH 9, and curl with GnuTLS and OpenSSL, with their
  /// meanings. The first text that is found counts, so more exact ones come first.
  private static let causes: [(sign: String, meaning: String)] = [
    (
      "REMOTE HOST IDENTIFICATION HAS CHANGED",
      "the server's host key is another one than the known one: if that is right, bring --ssh-known-hosts up to date"
    ),
    (
      "Host key verification failed",
      "the server's host key is not known: add it to --ssh-known-hosts ('ssh-keyscan HOST')"
    ),
    (
      "UNPROTECTED PRIVATE KEY FILE",
      "others can read the private key, so that ssh does not use it: 'chmod 600' the file"
    ),
    (
      "error in libcrypto",
      "ssh can't read the private key: often the line feed behind its last line is missing"
    ),
    (
      "invalid format",
      "ssh can't read the private key: often the line feed behind its last line is missing"
    ),
    ("Permission denied (", "the server refuses the key"),
    ("could not read Username", "the server wants a password or token: --git-password-file"),
    ("Authentication failed", "the server refuses the password or token"),
    ("returned error: 401", "the server refuses the password or token"),
    ("returned error: 403", "the token may not read this repository"),
    ("returned error: 407", "the proxy wants a password"),
    ("returned error: 404", "there is no such repository, or the token may not see it"),
    ("Repository not found", "there is no such repository, or the key or token may not see it"),
    ("certificate verification failed", "nobody trusted has certified the server: --git-cacert"),
    ("certificate problem", "nobody trusted has certified the server: --git-cacert"),
    ("Could not resolve host", "the host's name is not known"),
    ("Could not resolve hostname", "the host's name is not known"),
    ("Connection refused", "nobody listens on the port"),
    ("Connection timed out", "the host does not answer"),
    ("unknown object format", "the repository has SHA-256 ids, which this version does not read"),
    ("mismatched algorithms", "the repository has SHA-256 ids, which this version does not read"),
  ]

  static func error(_ text: String, _ names: [String], _ remote: GitRemote) -> GitError {
    let lines = text.split(whereSeparator: \.isNewline).map { line in
      String(
        line.unicodeScalars.map { scalar in
          // Control characters could command a terminal, and format characters reverse the text.
          [.control, .format].contains(scalar.properties.generalCategory) ? " " : Character(scalar)
        }
      )
    }
    if lines.contains(where: { $0.contains("couldn't find remote ref") }) {
      return .remoteLacks(name: names.joined(separator: ", "), host: remote.host)
    }
    let cause = causes.first { cause in lines.contains { $0.contains(cause.sign) } }
    let said = lines.filter { line in
      line.hasPrefix("fatal: ") || line.hasPrefix("error: ") || line.contains("ssh: ")
        || cause.map { line.contains($0.sign) } == true
    }
    let reason = (said.isEmpty ? lines : said).prefix(3).joined(separator: "; ")
    let shown = reason.isEmpty ? "git gave no reason" : String(reason.prefix(shownCharacters))
    return .failed(
      operation: "fetch from \(remote.host)",
      reason: cause.map { "\($0.meaning) (\(shown))" } ?? shown)
  }
}
