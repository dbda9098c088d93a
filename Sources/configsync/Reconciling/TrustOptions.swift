import ArgumentParser
import GitSource

/// Flags for the keys that are trusted to sign commits. The repository can't set them, since its
/// commits are what is checked.
struct TrustOptions: ParsableArguments {
  @Option(
    help: """
      A file with the SSH keys allowed to sign commits, in the allowed signers format of \
      ssh-keygen(1).
      """)
  var sshSigners = environment("SSH_SIGNERS", "")

  @Option(
    help: "A file with the OpenPGP keys allowed to sign commits, as written by 'gpg --export'.")
  var openpgpSigners = environment("OPENPGP_SIGNERS", "")

  var signers: TrustedSigners {
    TrustedSigners(
      sshFile: sshSigners.isEmpty ? nil : sshSigners,
      openPGPFile: openpgpSigners.isEmpty ? nil : openpgpSigners)
  }
}
