import ConfigModel

/// Content that Git LFS, git-crypt or SOPS have put in the place of a file's own. If it were
/// published, pointers and ciphertexts would become live values.
enum StandIn {
  private static let pointer = Array("version https://git-lfs.github.com/spec/".utf8)
  private static let ciphertext = [0] + Array("GITCRYPT".utf8) + [0]
  /// The start of each value that SOPS has encrypted.
  private static let sealed = Array(SOPSCiphertext.mark.utf8)
  /// The names under which SOPS adds its own fields to a file: a map, or single keys in .env and
  /// .ini files.
  private static let marks = ["sops", "sops_mac", "sops_version"].map { Array($0.utf8) }

  static func find(in bytes: [UInt8], file: String) -> Diagnostic? {
    if bytes.starts(with: pointer) { return .converted(file, by: "lfs") }
    if bytes.starts(with: ciphertext) { return .converted(file, by: "git-crypt") }
    return nil
  }

  /// Returns an error if another tool has encrypted a structured file as a whole.
  static func ofOtherTool(in bytes: [UInt8], file: String) -> Diagnostic? {
    guard !bytes.isEmpty, let format = CiphertextMarker.format(in: bytes, at: 0) else { return nil }
    return Diagnostic(
      .secretCiphertext, at: SourceSpan(file: file),
      "the whole file is \(format.rawValue) ciphertext",
      hint: "decrypt it and seal its secrets. If the service decrypts it, set 'encode: raw' for it "
        + "and 'allowCiphertext: [\(format.rawValue)]' in \(Settings.fileName)")
  }

  /// Returns the finding for a file with values of SOPS that is not read as one of SOPS; nil for other files.
  static func ofSOPS(in bytes: [UInt8], file: String) -> Diagnostic? {
    guard SourceText.contains(sealed, in: bytes),
      marks.contains(where: { SourceText.contains($0, in: bytes) }),
      let offset = bytes.indices.first(where: {
        bytes[$0] == sealed[0] && CiphertextMarker.format(in: bytes, at: $0) == .sops
      })
    else { return nil }
    let text = SourceText(file: file, bytes: bytes)
    return Diagnostic(
      .fileEncrypted, at: text.span(offset, offset + sealed.count),
      "the file has SOPS ciphertext, but is not read as a complete SOPS file",
      hint:
        "restore its SOPS metadata, set its 'syntax' under 'files', or ignore it"
    )
  }
}
