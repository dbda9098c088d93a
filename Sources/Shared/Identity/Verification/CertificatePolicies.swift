import SwiftASN1

/// The policy extensions of a certificate. They matter only where a CA requires an explicit policy.
struct CertificatePolicies: Sendable {
  private static let anyPolicy: String = "2.5.29.32.0"

  private var asserted: Set<String> = []
  /// The subject's policies for each policy of the issuer.
  private var mappings: [String: Set<String>] = [:]
  private var requireExplicitPolicy: Int = .max
  private var inhibitMapping: Int = .max
  private var inhibitAnyPolicy: Int = .max

  /// Reads an extension, and returns false if it is not about policies.
  mutating func read(_ id: String, value: () throws -> ASN1Node) throws -> Bool {
    switch id {
    case "2.5.29.32":
      asserted = Set(try value().children().map { try $0.children(atLeast: 1)[0].objectID() })
    case "2.5.29.33":
      for mapping in try value().children() {
        let pair: [ASN1Node] = try mapping.children(atLeast: 2)
        mappings[try pair[0].objectID(), default: []].insert(try pair[1].objectID())
      }
    case "2.5.29.36":
      let fields: [ASN1Node] = try value().children()
      requireExplicitPolicy = try fields.first { $0.contextTag == 0 }?.count() ?? .max
      inhibitMapping = try fields.first { $0.contextTag == 1 }?.count() ?? .max
    case "2.5.29.54": inhibitAnyPolicy = try value().count()
    default: return false
    }
    return true
  }

  /// Validates the policies of a chain that begins with its leaf (RFC 5280, section 6.1).
  ///
  /// Any policy is acceptable, so only the deepest level of the RFC's policy tree is kept.
  static func areValid(in chain: [ParsedCertificate]) -> Bool {
    var expected: Set<String> = [anyPolicy]
    var untilExplicit: Int = .max
    var untilNoMapping: Int = .max
    var untilNoAnyPolicy: Int = .max
    for (index, certificate) in chain.enumerated().dropLast().reversed() {
      let own: CertificatePolicies = certificate.extensions.policies
      let isRollover: Bool = index > 0 && certificate.isSelfIssued
      var valid: Set<String> = own.asserted.subtracting([anyPolicy])
      if !expected.contains(anyPolicy) { valid.formIntersection(expected) }
      if own.asserted.contains(anyPolicy), untilNoAnyPolicy > 0 || isRollover {
        valid.formUnion(expected)
      }
      if index == 0 {
        return !valid.isEmpty || (untilExplicit > 1 && own.requireExplicitPolicy > 0)
      }
      expected = valid.subtracting(own.mappings.keys)
      for (from, to) in own.mappings {
        guard from != anyPolicy, !to.contains(anyPolicy) else { return false }
        if untilNoMapping > 0, valid.contains(from) || valid.contains(anyPolicy) {
          expected.formUnion(to)
        }
      }
      let step: Int = isRollover ? 0 : 1
      untilExplicit = min(untilExplicit - step, own.requireExplicitPolicy)
      untilNoMapping = min(untilNoMapping - step, own.inhibitMapping)
      untilNoAnyPolicy = min(untilNoAnyPolicy - step, own.inhibitAnyPolicy)
    }
    return true
  }
}
