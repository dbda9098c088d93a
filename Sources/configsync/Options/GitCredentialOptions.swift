import ArgumentParser
import GitSource

/// Flags with the credentials for a remote repository.
struct GitCredentialOptions: ParsableArguments {
  @Option(help: "For https: the user name, with --git-password-file.")
  var gitUser = environment("GIT_USER", "x-access-token")

  @Option(help: "For https: a file with the password or token.")
  var gitPasswordFile = environment("GIT_PASSWORD_FILE", "")

  @Option(
    help:
      "For https: a PEM file of the authorities that certify the server, instead of the system's.")
  var gitCacert = environment("GIT_CACERT", "")

  @Option(help: "For https: a PEM file with the client's certificate.")
  var gitCert = environment("GIT_CERT", "")

  @Option(help: "For https: a PEM file with the certificate's key.")
  var gitKey = environment("GIT_KEY", "")

  @Option(
    help:
      "For ssh: a private key without a passphrase. Default: the agent's keys, and the user's own.")
  var sshKey = environment("SSH_KEY", "")

  @Option(help: "For ssh: a file with the hosts' keys. Default: known_hosts of user and system.")
  var sshKnownHosts = environment("SSH_KNOWN_HOSTS", "")

  var credentials: GitCredentials {
    func named(_ text: String) -> String? { text.isEmpty ? nil : text }
    var credentials = GitCredentials()
    credentials.user = gitUser
    credentials.passwordFile = named(gitPasswordFile)
    credentials.authoritiesFile = named(gitCacert)
    credentials.certificateFile = named(gitCert)
    credentials.certificateKeyFile = named(gitKey)
    credentials.sshKeyFile = named(sshKey)
    credentials.knownHostsFile = named(sshKnownHosts)
    return credentials
  }
}
