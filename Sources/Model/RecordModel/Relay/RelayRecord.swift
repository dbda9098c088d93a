/// A relay, as `status` and the console list it.
package struct RelayRecord: Hashable, Sendable, Codable {
  package enum Presence: String, Hashable, Sendable, Codable {
    case running
    /// The relay has stopped in an orderly way, so its registration is to be deleted.
    case stopped
    /// The registration has outlived the relay's reports.
    case missing
  }

  /// The lag from which a relay is stale. One that is starting has less.
  private static let staleSeconds: Int = 5
  /// The end of the key that lists a top relay and those below it.
  package static let suffix: String = ".relays"

  package var name: String
  /// The relay to which it reports; nil if it writes to the cluster.
  package var parent: String?
  package var prefixes: [String]
  package var labels: [String: String]
  /// The number of consumers that report to it directly.
  package var consumers: Int = 0
  /// The time for which it may have missed changes; 0 if it is in sync.
  package var lagSeconds: Int = 0
  /// Nil for a relay without a registration: a sidecar, which ends with its service.
  package var presence: Presence?
  /// The earlier expiry of its listener's and its client's certificate, in the format of RFC 3339.
  package var certificateExpiry: String?
  /// In a stored registration: the prefix under which the top relay lists this one while it runs.
  package var listedUnder: String?
  /// In a stored registration: true if the top relay enters instances in their rosters.
  package var keepsRosters: Bool?
  /// In a stored registration: the name under which it does.
  package var topRelay: String?

  package init(name: String, prefixes: [String], labels: [String: String]) {
    self.name = name
    self.prefixes = prefixes
    self.labels = labels
  }

  /// The key without a lease that stays until the relay stops in an orderly way, or is retired.
  package var registrationKey: String {
    ReservedKeys.relays(of: prefixes.first ?? "/") + name
  }

  /// The value of that key.
  package var registration: RelayRecord {
    var record = RelayRecord(name: name, prefixes: prefixes, labels: labels)
    record.presence = .missing
    record.keepsRosters = keepsRosters
    record.topRelay = topRelay
    return record
  }

  /// Returns the key that lists a top relay and those below it.
  package static func listKey(under prefix: String, lease: Int64) -> String {
    ReservedKeys.relays(of: prefix) + String(UInt64(bitPattern: lease), radix: 16)
      + suffix
  }

  package var isStale: Bool { lagSeconds >= RelayRecord.staleSeconds }

  /// Returns true if consumers of a prefix, or of one below it, may be behind this relay.
  package func mayServe(_ prefix: String) -> Bool {
    prefixes.contains { $0.utf8.starts(with: prefix.utf8) || prefix.utf8.starts(with: $0.utf8) }
  }

  package static func isRegistration(key: [UInt8]) -> Bool {
    key.starts(with: ReservedKeys.consumers().utf8)
      && key.firstRange(of: ("/" + ReservedKeys.relayFolder).utf8) != nil
  }

  /// Returns the running and the missing relays among the keys of the consumers' folder, by name.
  ///
  /// - Parameter covers: returns true if `items` has all keys with a prefix. A relay is not missing just
  ///   because the user may not read the list that it is in.
  package static func all(
    in items: [(key: [UInt8], value: [UInt8])], covers: (String) -> Bool = { _ in true }
  ) -> [RelayRecord] {
    let listed: [RelayRecord] = items.filter {
      $0.key.suffix(suffix.utf8.count).elementsEqual(suffix.utf8)
    }
    .flatMap { (try? ReservedKeys.decode([RelayRecord].self, from: $0.value)) ?? [] }
    // The last report of a relay's previous process may not have expired yet.
    let current = Set(listed.filter { $0.lagSeconds == 0 }.map(\.registrationKey))
    let running = Set(listed.map(\.registrationKey))
    let missing: [RelayRecord] = items.filter { isRegistration(key: $0.key) }.compactMap { item in
      guard let found: RelayRecord = try? ReservedKeys.decode(from: item.value),
        item.key.elementsEqual(found.registrationKey.utf8),
        !running.contains(found.registrationKey),
        covers(
          found.listedUnder.map { ReservedKeys.consumers(of: $0) + ReservedKeys.relayFolder }
            ?? ReservedKeys.consumers())
      else { return nil }
      return found.registration
    }
    return (listed.filter { $0.lagSeconds == 0 || !current.contains($0.registrationKey) } + missing)
      .sorted { $0.name < $1.name }
  }
}
