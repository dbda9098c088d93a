package import ConfigModel

/// The grants with `as`.
extension AccessReader {
  /// Returns the ordinary grants that a purpose stands for; none if the entry has a mistake.
  mutating func grants(of entry: ConfigValue, as name: ConfigValue) -> [AccessPolicy.Grant] {
    guard case .string(let word) = name.content, let purpose = RolePurpose(rawValue: word) else {
      invalid(name.span, "as must be service or team")
      return []
    }
    checkFields(of: entry, for: purpose)
    guard let given: ConfigValue = entry["prefix"], case .string(let prefix) = given.content,
      prefix.utf8.last == UInt8(ascii: "/"), !ReservedKeys.contains(Array(prefix.utf8))
    else {
      invalid(
        (entry["prefix"] ?? entry).span,
        "'as' requires a prefix of the source's keys that ends with a slash",
        hint: "for example '{prefix: /production/payments/, as: \(word)}'")
      return []
    }
    guard checkPrefix(prefix, .read, at: given.span), let source: String = source(of: entry) else {
      return []
    }
    let grants: [AccessPolicy.Grant] = purpose.grants(on: prefix, source: source)
    for grant in grants {
      let keys: ExactText = AccessNames.keys(ofSecretless: grant.prefix) ?? grant.prefix
      places.prefixes[keys] = places.prefixes[keys] ?? given.span
    }
    return grants
  }

  private mutating func checkFields(of entry: ConfigValue, for purpose: RolePurpose) {
    guard case .map(let members) = entry.content else { return }
    for member in members {
      switch member.key {
      case "as", "prefix": break
      case "source":
        if purpose != .team { invalid(member.keySpan, "'source' requires 'as: team'") }
      case "access", "secrets":
        invalid(
          member.keySpan, "'\(member.key)' can't be combined with 'as'",
          hint: "remove it, or move it to a grant of its own")
      default: unknown(member, among: ["as", "prefix", "source"])
      }
    }
  }

  private mutating func source(of entry: ConfigValue) -> String? {
    guard let given: ConfigValue = entry["source"] else { return settings.name }
    guard case .string(let name) = given.content, SourceName.isValid(name) else {
      invalid(given.span, "source must be \(SourceName.rule)")
      return nil
    }
    return name
  }
}

extension Settings {
  /// Returns the content of access.yaml for one source. With `only`, its name is not the one in configsync.yaml.
  package func access(appliedBy source: String) -> AccessPolicy? {
    guard var policy: AccessPolicy = access else { return nil }
    let ring = AccessPolicy.Grant(
      prefix: ExactText(ReservedKeys.ring(of: source)), access: .readwrite)
    for role in teamRoles {
      let others: [AccessPolicy.Grant] = policy.roles[role, default: []].filter {
        $0.prefix != ring.prefix
      }
      policy.roles[role] = (others + [ring]).sorted { $0.prefix < $1.prefix }
    }
    return policy
  }
}
