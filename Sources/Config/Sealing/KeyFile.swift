package import ConfigModel
import Foundation

/// A file with one key on each line. `#` begins a comment.
package enum KeyFile {
  package static let publicName: String = SealedValue.defaultKeyFile

  /// - Parameter name: the file's name in messages.
  /// - Throws: `SecretFailure` if there is no key, too many, or a line that is no public key.
  package static func publicKeys(in text: String, named name: String = publicName)
    throws(SecretFailure) -> [PublicSealingKey]
  {
    var keys: [PublicSealingKey] = []
    for (number, line) in lines(of: text) {
      guard let key = PublicSealingKey(line) else {
        let problem =
          PrivateSealingKey(line) == nil
          ? "is not a valid public key"
          : "is a private key: remove it, and rotate it if it was committed"
        throw SecretFailure(.invalid, "line \(number) of \(name) \(problem)")
      }
      if !keys.contains(key) { keys.append(key) }
    }
    guard (1...SealedValue.mostRecipients).contains(keys.count) else {
      throw SecretFailure(
        .invalid,
        "\(name) has \(keys.count) keys, but must have between 1 and "
          + "\(SealedValue.mostRecipients)")
    }
    return keys
  }

  /// Returns the private keys of a file that must have one.
  ///
  /// - Parameter name: the file as messages name it, with its quotes.
  /// - Throws: `SecretFailure` if there is no key, or a line that is no private key. It never quotes a line.
  package static func privateKeys(in text: String, named name: String) throws(SecretFailure)
    -> [PrivateSealingKey]
  {
    let keys: [PrivateSealingKey] = try supportedKeys(in: text, named: name)
    guard keys.isEmpty else { return keys }
    let others: String =
      lines(of: text).isEmpty
      ? "" : ": SSH keys, plugin identities and passphrase-protected files are not supported"
    throw SecretFailure(.inaccessible, "\(name) has no private key\(others)")
  }

  /// Returns the private keys, if any. Identities of other kinds are skipped: those of age's plugins, which need
  /// other programs, and PEM blocks such as SSH keys. White space may separate keys on one line.
  ///
  /// - Throws: `SecretFailure` for a line that is no identity. It never quotes a line.
  package static func supportedKeys(in text: String, named name: String) throws(SecretFailure)
    -> [PrivateSealingKey]
  {
    var keys: [PrivateSealingKey] = []
    var isInBlock: Bool = false
    for (number, line) in lines(of: text) {
      if isInBlock || line.hasPrefix("-----BEGIN ") {
        isInBlock = !line.contains("-----END ")
        continue
      }
      for word in line.split(whereSeparator: \.isWhitespace).map(String.init) {
        if let key = PrivateSealingKey(word) {
          keys.append(key)
        } else if !word.hasPrefix("AGE-PLUGIN-"),
          Bech32.decode(word)?.prefix.hasPrefix("age-secret-key-") != true
        {
          let problem: String =
            PublicSealingKey(word) == nil && !word.hasPrefix("ssh-")
            ? "is not a valid private key (CONFIGSYNC-SECRET-KEY-1… or AGE-SECRET-KEY-1…)"
            : "is a public key, but decryption requires a private key"
          throw SecretFailure(.inaccessible, "line \(number) of \(name) \(problem)")
        }
      }
    }
    return keys
  }

  private static func lines(of text: String) -> [(number: Int, text: String)] {
    text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated()
      .map { ($0 + 1, $1.prefix { $0 != "#" }.trimmingCharacters(in: .whitespaces)) }
      .filter { !$0.1.isEmpty }
  }
}
