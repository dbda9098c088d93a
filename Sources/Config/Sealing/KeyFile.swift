package import ConfigModel
import Foundation

/// A file with one key on each line. `#` begins a comment.
package enum KeyFile {
  /// The file at the top of a repository that has its public keys.
  package static let publicName = ".configsync.pub"

  /// - Throws: `SecretFailure` if there is no key, too many, or a line that is no public key.
  package static func publicKeys(in text: String) throws(SecretFailure) -> [PublicSealingKey] {
    var keys: [PublicSealingKey] = []
    for (number, line) in lines(of: text) {
      guard let key = PublicSealingKey(line) else {
        let problem =
          PrivateSealingKey(line) == nil
          ? "is no public key, or is mistyped"
          : "is a private key: remove it, and replace it if it was committed"
        throw SecretFailure(.invalid, "line \(number) of \(publicName) \(problem)")
      }
      if !keys.contains(key) { keys.append(key) }
    }
    guard (1...SealedValue.mostRecipients).contains(keys.count) else {
      throw SecretFailure(
        .invalid,
        "\(publicName) has \(keys.count) keys, and needs 1 to \(SealedValue.mostRecipients)")
    }
    return keys
  }

  /// Returns the private keys. Identities of age's plugins are skipped, since they need other programs.
  ///
  /// - Throws: `SecretFailure` if there is no key, or a line that is no private key. It never quotes a line.
  package static func privateKeys(in text: String, named name: String) throws(SecretFailure)
    -> [PrivateSealingKey]
  {
    var keys: [PrivateSealingKey] = []
    for (number, line) in lines(of: text) where !line.hasPrefix("AGE-PLUGIN-") {
      guard let key = PrivateSealingKey(line) else {
        let problem =
          PublicSealingKey(line) == nil
          ? "is no private key (CONFIGSYNC-SECRET-KEY-1… or AGE-SECRET-KEY-1…), or is mistyped"
          : "is a public key, which opens nothing"
        throw SecretFailure(.inaccessible, "line \(number) of '\(name)' \(problem)")
      }
      keys.append(key)
    }
    guard !keys.isEmpty else { throw SecretFailure(.inaccessible, "'\(name)' has no private key") }
    return keys
  }

  private static func lines(of text: String) -> [(number: Int, text: String)] {
    text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated()
      .map { ($0 + 1, $1.prefix { $0 != "#" }.trimmingCharacters(in: .whitespaces)) }
      .filter { !$0.1.isEmpty }
  }
}
