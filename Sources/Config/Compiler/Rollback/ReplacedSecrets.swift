package import ConfigModel

extension KeySpace.Item? {
  /// The secrets of a value, as its files have them.
  package var ciphertexts: Set<String> { self?.secret?.value.ciphertexts ?? [] }

  /// Returns true if an earlier version has another secret, or plaintext, where this one has a secret.
  package func hasSecret(replacing earlier: KeySpace.Item?) -> Bool {
    guard let own: ConfigValue = self?.secret?.value, let earlier else { return false }
    return (earlier.secret?.value ?? earlier.structured).map(own.hasSecret(replacing:)) ?? true
  }
}

extension ConfigValue {
  fileprivate var ciphertexts: Set<String> { Set(secrets.map(\.secret.written)) }

  fileprivate func hasSecret(replacing earlier: ConfigValue) -> Bool {
    switch (content, earlier.content) {
    case (_, .null): return false
    case (.map(let members), .map):
      let others: [ExactText: Member] = earlier.membersByName
      return members.contains { member in
        others[ExactText(member.key)].map { member.value.hasSecret(replacing: $0.value) } ?? false
      }
    default: return hasSecret && ciphertexts != earlier.ciphertexts
    }
  }
}
