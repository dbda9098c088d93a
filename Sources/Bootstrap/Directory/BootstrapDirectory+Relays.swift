import ConfigSyncClient

/// The prefixes that an operator has added to the relays' settings.
extension BootstrapDirectory {
  /// Returns the prefixes that any relay serves, sorted.
  func allRelayPrefixes(of state: BootstrapState) -> [String] {
    Set(prefixesOfEachRelay(of: state).joined()).sorted()
  }

  /// Returns the prefixes that every relay serves, in the order of the first. If all relays are new, returns those of their predecessors.
  func sharedRelayPrefixes(of state: BootstrapState) -> [String] {
    let lists: [[String]] = prefixesOfEachRelay(of: state)
    return (lists.first ?? state.relayPrefixes ?? []).filter { prefix in
      lists.allSatisfy { $0.contains(prefix) }
    }
  }

  /// Gives a new relay the prefixes of the others, as an edit that later runs keep.
  func add(relayPrefixes: [String], to name: String, of state: BootstrapState) throws {
    let own: String = "--prefix \(state.prefix) "
    let others: [String] = relayPrefixes.filter { $0 != state.prefix }
    let flags: String = others.map { "--prefix \($0.shellWord) " }.joined()
    try write(read(name).replacing(own, with: own + flags), to: name)
  }

  private func prefixesOfEachRelay(of state: BootstrapState) -> [[String]] {
    (state.relays ?? []).compactMap { host in
      // A new relay has no file yet, and an invalid one is reported when its script is written.
      try? UnitSettings(of: .relay, parsing: read("relays/\(host.address)/relay.env"))
        .values(of: ["--prefix", "-p"]).map(ConfigKeys.folder)
    }
  }
}
