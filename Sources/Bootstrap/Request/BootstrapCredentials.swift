import Checkout
import GitSource
import KeyServices

/// The credentials for the repository that one run of `bootstrap` was given, with their content.
struct BootstrapCredentials {
  private struct File {
    /// The key in the source's `credentials`.
    var field: String
    var flag: String
    /// The file's name on the hosts.
    var name: String
    var kind: GitRemote.Kind
    var path: @Sendable (GitCredentials) -> String?
  }

  private static let appField: String = "githubAppKeyFile"
  private static let files: [File] = [
    File(field: "passwordFile", flag: "git-password-file", name: "git-token", kind: .https) {
      $0.passwordFile
    },
    File(field: appField, flag: "github-app-key-file", name: "github-app.key", kind: .https) {
      $0.githubApp?.keyFile
    },
    File(field: "caFile", flag: "git-cacert", name: "git-ca.pem", kind: .https) {
      $0.authoritiesFile
    },
    File(field: "certFile", flag: "git-cert", name: "git.pem", kind: .https) { $0.certificateFile },
    File(field: "keyFile", flag: "git-key", name: "git.key", kind: .https) {
      $0.certificateKeyFile
    },
    File(field: "sshKeyFile", flag: "ssh-key", name: "git-ssh.key", kind: .ssh) { $0.sshKeyFile },
    File(field: "knownHostsFile", flag: "ssh-known-hosts", name: "git-known-hosts", kind: .ssh) {
      $0.knownHostsFile
    },
  ]
  /// The start of an OpenSSH private key whose cipher is "none", in base64.
  private static let unprotectedKeyStart: String = "b3BlbnNzaC1rZXktdjEAAAAABG5vbmU"

  private let given: [(file: File, text: String)]
  private let user: String?
  private let appID: String?

  /// Returns the files that some credentials name.
  static func paths(in credentials: GitCredentials) -> [String] {
    files.compactMap { $0.path(credentials) }
  }

  /// Reads the files.
  init(_ credentials: GitCredentials) throws {
    user = credentials.user == GitCredentials().user ? nil : credentials.user
    appID = credentials.githubApp?.id
    try credentials.githubApp?.checkKey()
    given = try BootstrapCredentials.files.compactMap { file in
      try file.path(credentials).map { (file, try PrivateFile.read($0)) }
    }
    for (file, text) in given {
      guard !text.allSatisfy(\.isWhitespace) else {
        throw OperationError(.refused, "the file of --\(file.flag) is empty")
      }
      guard file.field == "sshKeyFile" else { continue }
      guard text.contains("PRIVATE KEY-----"), !text.contains("ENCRYPTED"),
        !text.contains("OPENSSH") || text.contains(BootstrapCredentials.unprotectedKeyStart)
      else {
        throw OperationError(.refused, "--ssh-key must be a private key without a passphrase")
      }
    }
  }

  /// Adds the credentials to those of earlier runs, and drops those that don't fit the URL.
  ///
  /// - Throws: `OperationError` if the hosts could not fetch the repository with the result.
  func apply(to state: inout BootstrapState) throws {
    guard let remote: GitRemote = try GitRemote(state.repository) else {
      throw OperationError(.unknown, "--repo must be a URL that the hosts can fetch, not a path")
    }
    for file in BootstrapCredentials.files where file.kind != remote.kind {
      state.credentialFiles[file.field] = nil
    }
    for (file, _) in given {
      guard file.kind == remote.kind else {
        throw OperationError(.unknown, "--\(file.flag) requires an \(file.kind) URL in --repo")
      }
      state.credentialFiles[file.field] = file.name
    }
    // An app replaces a token, and a token an app.
    if appID != nil {
      _ = try GitHubApp.repository(at: state.repository)
      state.credentialFiles["passwordFile"] = nil
    } else if given.contains(where: { $0.file.field == "passwordFile" }) {
      state.credentialFiles[Self.appField] = nil
    }
    state.githubAppID =
      state.credentialFiles[Self.appField] == nil ? nil : appID ?? state.githubAppID
    state.gitUser = remote.kind == .https ? user ?? state.gitUser : nil
    guard remote.kind != .ssh || state.credentialFiles.count == 2 else {
      throw OperationError(
        .unknown,
        "an SSH URL requires --ssh-key and --ssh-known-hosts, because the hosts can't use your own")
    }
  }

  /// Copies the files for the hosts, and removes those that are no longer used.
  func write(
    to directory: BootstrapDirectory, replacing previous: BootstrapState, with state: BootstrapState
  ) throws {
    for (file, text) in given { try directory.write(text, to: "common/" + file.name) }
    for file in BootstrapCredentials.files {
      if state.credentialFiles[file.field] == nil {
        guard previous.credentialFiles[file.field] != nil else { continue }
        try directory.remove("common/" + file.name)
      } else if !directory.has("common/" + file.name) {
        throw OperationError(.refused, "common/\(file.name) is missing: pass --\(file.flag) again")
      }
    }
  }
}
