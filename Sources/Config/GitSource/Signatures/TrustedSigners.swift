/// The files with the keys that are trusted to sign commits. They lie outside of the repositories,
/// because a commit could otherwise add its own key.
public struct TrustedSigners: Hashable, Sendable {
  /// Path of a file with the allowed signers and their SSH keys (ssh-keygen(1), ALLOWED SIGNERS).
  public var sshFile: String?
  /// Path of a file with public keys as `gpg --export` writes them, with or without armor.
  public var openPGPFile: String?

  public init(sshFile: String? = nil, openPGPFile: String? = nil) {
    self.sshFile = sshFile
    self.openPGPFile = openPGPFile
  }

  public var isEmpty: Bool { sshFile == nil && openPGPFile == nil }
}
