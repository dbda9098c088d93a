package import ConfigModel

extension Settings {
  package var hasOwners: Bool { !owners.isEmpty }

  /// The users and teams in `owners`.
  package var accounts: Set<Account> { Set(owners.places.keys) }

  package func isOnCall(_ address: String) -> Bool { onCall.contains(MailAddress(address)) }

  /// Returns the error for a name in `owners` that the reconciler can't use.
  package func error(aboutOwner name: Account, _ cause: String) -> Diagnostic {
    Diagnostic(
      .ownerUnknown, at: owners.places[name] ?? SourceSpan(file: Settings.fileName),
      "can't resolve the owner \(name): \(cause)")
  }

  /// Sorted.
  package var onCallAddresses: [String] { onCall.sorted().map(\.text) }

  package func isBot(_ address: String) -> Bool { bots.contains(MailAddress(address)) }

  /// Returns the addresses that own every one of the keys, sorted. Keys without owners are ignored.
  package func commonOwners(of keys: [ConfigPath]) -> [String] {
    let groups: [Set<MailAddress>] = keys.compactMap(owners.owners).uniqued(by: \.prefix).map(
      \.people)
    guard let first = groups.first else { return [] }
    return groups.reduce(first) { $0.intersection($1) }.sorted().map(\.text)
  }
}
