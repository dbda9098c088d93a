package import ConfigModel

extension Settings {
  package var hasOwners: Bool { !owners.isEmpty }

  /// Sorted.
  package var onCallAddresses: [String] { onCall.sorted().map(\.text) }

  package func isBot(_ address: String) -> Bool { bots.contains(MailAddress(address)) }

  /// Returns the addresses that own every one of the keys, sorted. Keys without owners are ignored.
  package func commonOwners(of keys: [ConfigPath]) -> [String] {
    let groups: [Set<MailAddress>] = keys.compactMap { owners.owners(of: $0)?.people }
    guard let first = groups.first else { return [] }
    return groups.reduce(first) { $0.intersection($1) }.sorted().map(\.text)
  }
}
