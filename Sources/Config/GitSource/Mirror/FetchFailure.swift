/// Causes of failed fetches, recognized in the error output of Git and ssh.
enum FetchFailure {
  /// Longest part of the output that an error quotes, in characters.
  private static let shownCharacters = 500

  /// Texts in the output of git 2.39, OpenSSH 9, and curl with GnuTLS and OpenSSL, with their
  /// meanings. The first text that is found counts, so more exact ones come first.
  private static let causes: [(sign: String, meaning: String)] = [
    (
      "REMOTE HOST IDENTIFICATION HAS CHANGED",
      "the server's host key has changed; if that is expected, update --ssh-known-hosts"
    ),
    (
      "Host key verification failed",
      "the server's host key is unknown; add it to --ssh-known-hosts ('ssh-keyscan HOST')"
    ),
    (
      "UNPROTECTED PRIVATE KEY FILE",
      "ssh ignores the private key because other users can read it; run 'chmod 600' on the file"
    ),
    (
      "error in libcrypto",
      "ssh can't read the private key; check that the file ends with a newline"
    ),
    (
      "invalid format",
      "ssh can't read the private key; check that the file ends with a newline"
    ),
    (
      "No user exists for uid",
      "ssh refuses to run as a user without an entry in /etc/passwd; add one, or use an https URL"
    ),
    ("Permission denied (", "the server rejected the SSH key"),
    (
      "could not read Username",
      "the server requires a password or token; use --git-password-file, or the source's credentials.passwordFile (Helm chart: in run.existingSecret)"
    ),
    ("Authentication failed", "the server refuses the password or token, which may have expired"),
    ("returned error: 401", "the server refuses the password or token, which may have expired"),
    ("returned error: 403", "the token lacks permission to read this repository"),
    ("returned error: 407", "the proxy requires authentication"),
    ("returned error: 404", "the repository does not exist, or the token has no access to it"),
    (
      "Repository not found",
      "the repository does not exist, or the key or token has no access to it"
    ),
    (
      "certificate verification failed",
      "the server's certificate is signed by an unknown CA; use --git-cacert"
    ),
    (
      "certificate problem", "the server's certificate is signed by an unknown CA; use --git-cacert"
    ),
    ("Could not resolve host", "the host name can't be resolved"),
    ("Could not resolve hostname", "the host name can't be resolved"),
    ("Connection refused", "the connection was refused"),
    ("Connection timed out", "the connection timed out"),
    ("unknown object format", "SHA-256 repositories are not supported"),
    ("mismatched algorithms", "SHA-256 repositories are not supported"),
  ]

  /// Returns true if Git's output shows that the server has refused a password or token.
  static func isUnauthorized(_ text: String) -> Bool {
    ["could not read Username", "Authentication failed", "returned error: 401"].contains {
      text.contains($0)
    }
  }

  /// Returns the error for a fetch that has failed on this machine's disk; nil if it has another cause.
  static func fullDisk(_ text: String, in folder: String) -> GitError? {
    let own: [Substring] = text.split(whereSeparator: \.isNewline).filter {
      !$0.hasPrefix("remote: ")
    }
    return ["No space left on device", "Disk quota exceeded"].first { sign in
      own.contains { $0.contains(sign) }
    }.map {
      .failed(
        operation: "write to the mirror in \(folder)",
        reason: "\($0); free some space, or choose another --mirror-dir")
    }
  }

  static func error(
    _ text: String, _ names: [String], _ remote: GitRemote, sentPassword: Bool = false
  ) -> GitError {
    let lines = text.split(whereSeparator: \.isNewline).map { line in
      String(
        line.unicodeScalars.map { scalar in
          // Control characters could command a terminal, and format characters reverse the text.
          [.control, .format].contains(scalar.properties.generalCategory) ? " " : Character(scalar)
        }
      )
    }
    if lines.contains(where: {
      $0.contains("couldn't find remote ref") || $0.contains("not our ref")
    }) {
      return .remoteLacks(name: names.joined(separator: ", "), host: remote.host)
    }
    // A password is sent as a header, so Git responds to its rejection by asking for a user name.
    let rejected: [(sign: String, meaning: String)] =
      sentPassword
      ? [
        (
          "could not read Username",
          "the server refuses the password or token, which may have expired"
        )
      ] : []
    let cause = (rejected + causes).first { cause in lines.contains { $0.contains(cause.sign) } }
    let said = lines.filter { line in
      line.hasPrefix("fatal: ") || line.hasPrefix("error: ") || line.contains("ssh: ")
        || cause.map { line.contains($0.sign) } == true
    }
    // The mirror's own setting disables the password prompt, so that line is no cause.
    let reason = (said.isEmpty ? lines : said).filter { !$0.contains("askpass response") }.prefix(3)
      .joined(separator: "; ")
    let shown = reason.isEmpty ? "git gave no reason" : String(reason.prefix(shownCharacters))
    return .failed(
      operation: "fetch from \(remote.host)",
      reason: cause.map { "\($0.meaning) (\(shown))" } ?? shown)
  }
}
