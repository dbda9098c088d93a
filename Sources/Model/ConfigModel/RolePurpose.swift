/// A role that is defined by what it is for. `access.yaml`, `auth init` and `bootstrap` all expand it here.
package enum RolePurpose: String, CaseIterable, Sendable {
  /// Reads the keys with their secrets, reports its revision, and can be a canary.
  case service
  /// Reads the keys without their secrets, follows their changes and consumers, and asks for a sync.
  case team

  /// Returns the grants, without those on type marks and candidates, which follow from them.
  ///
  /// - Parameters:
  ///   - prefix: ends with a slash.
  ///   - source: the source that a team may ask for a sync.
  package func grants(on prefix: String, source: String) -> [AccessPolicy.Grant] {
    let rights: [(prefix: String, access: AccessPolicy.Right)] =
      switch self {
      case .service: [(prefix, .read), (ReservedKeys.consumers(of: prefix), .write)]
      case .team:
        [
          (AccessNames.secretless + prefix, .read), (ReservedKeys.sources, .read),
          (ReservedKeys.ring(of: source), .readwrite), (ReservedKeys.consumers(of: prefix), .read),
        ] + Self.ancestors(of: prefix).map { (ReservedKeys.relays(of: $0), .read) }
      }
    return rights.map { AccessPolicy.Grant(prefix: ExactText($0.prefix), access: $0.access) }
  }

  /// A relay registers under its own prefix, which may be wider than the team's.
  private static func ancestors(of prefix: String) -> [String] {
    let bytes: [UInt8] = Array(prefix.utf8.dropLast())
    return bytes.indices.filter { bytes[$0] == UInt8(ascii: "/") }.map {
      String(decoding: bytes[...$0], as: UTF8.self)
    }
  }
}
