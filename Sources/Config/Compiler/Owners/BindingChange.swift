package import ConfigModel

/// A change of one right, with the keys whose owners answer for it.
///
/// A grant with `as` expands into rights on configsync's own records, which only the owner of `/` owns.
/// Those on the records of one prefix count as rights on that prefix.
package struct BindingChange: Sendable {
  /// A prefix for which a role has all rights of a purpose.
  private struct Use {
    let purpose: RolePurpose
    let prefix: String
    let grants: [AccessPolicy.Grant]
  }

  package let difference: AccessDifference
  /// A key, or a folder with a slash at its end.
  let keys: ExactText
  /// True if the right comes or goes with a binding of a service.
  package let isOfService: Bool
  /// Further keys whose owners may make the change alone. Either owner of a team's binding may remove someone from it.
  let deputies: [ConfigPath]

  /// Returns the changes between two versions of access.yaml, sorted by identity and prefix.
  package static func all(from old: AccessPolicy?, to new: AccessPolicy?) -> [BindingChange] {
    let differences: [AccessDifference] = AccessRights(new).differences(from: AccessRights(old))
    guard !differences.isEmpty else { return [] }
    let (before, after) = (uses(in: old), uses(in: new))
    let removed: [ExactText: [Use]] = before.reduce(into: [:]) { removed, entry in
      removed[entry.key] = entry.value.filter { use in
        after[entry.key]?.contains { ($0.purpose, $0.prefix) == (use.purpose, use.prefix) } != true
      }
    }
    return differences.map { difference in
      func uses(among all: [ExactText: [Use]], giving right: AccessPolicy.Right?) -> [Use] {
        all[difference.identity, default: []].filter { use in
          use.grants.contains { $0.prefix == difference.prefix && $0.access == right }
        }
      }
      let lost: [Use] = difference.new == nil ? uses(among: removed, giving: difference.old) : []
      let gained: [Use] = difference.old == nil ? uses(among: after, giving: difference.new) : []
      let own: Use? =
        (before[difference.identity, default: []] + after[difference.identity, default: []])
        .first { ExactText(ReservedKeys.consumers(of: $0.prefix)) == difference.prefix }
      // The right to ask for a sync names a source, so it is not among the grants of a use.
      let isRing: Bool =
        difference.new == nil && difference.prefix.bytes.starts(with: ReservedKeys.sources.utf8)
      let teams: [Use] = (isRing ? removed[difference.identity, default: []] : lost).filter {
        $0.purpose == .team
      }
      return BindingChange(
        difference: difference,
        keys: own.map { ExactText($0.prefix) } ?? AccessNames.keys(ofSecretless: difference.prefix)
          ?? difference.prefix,
        isOfService: (lost + gained).contains { $0.purpose == .service },
        deputies: teams.isEmpty ? [] : [.reserved] + teams.map { ConfigPath(key: $0.prefix).folder }
      )
    }
  }

  /// Returns the purposes of each identity's roles.
  private static func uses(in policy: AccessPolicy?) -> [ExactText: [Use]] {
    var found: [ExactText: [Use]] = [:]
    for (role, grants) in (policy?.roles ?? [:]).sorted(by: { $0.key < $1.key }) {
      let granted = Set(grants.map(\.prefix))
      let prefixes: [String] = grants.filter(\.prefix.isFolder).map {
        (AccessNames.keys(ofSecretless: $0.prefix) ?? $0.prefix).description
      }
      let uses: [Use] = prefixes.flatMap { prefix in
        RolePurpose.allCases.compactMap { purpose in
          let own: [AccessPolicy.Grant] = purpose.grants(on: prefix, source: "").filter {
            $0.prefix != ExactText(ReservedKeys.ring(of: ""))
          }
          return own.allSatisfy { granted.contains($0.prefix) }
            ? Use(purpose: purpose, prefix: prefix, grants: own) : nil
        }
      }
      for identity in policy?.members[role] ?? [] { found[identity, default: []] += uses }
    }
    return found
  }
}
