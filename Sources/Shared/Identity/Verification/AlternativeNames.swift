import SwiftASN1

/// A list of general names (RFC 5280, section 4.2.1.6): the SANs of a certificate, or the subtrees of
/// a name constraint.
struct AlternativeNames: Hashable, Sendable {
  var emails: [String] = []
  var hosts: [String] = []
  var directories: [X509Name] = []
  var uris: [String] = []
  /// Addresses, each followed by its mask in a name constraint.
  var addresses: [[UInt8]] = []
  /// True if the list has a kind of name that is not listed here.
  var hasOthers: Bool = false

  init() {}

  init(_ nodes: [ASN1Node]) throws {
    for node in nodes {
      switch node.contextTag {
      case 1: emails.append(try node.ascii())
      case 2: hosts.append(try node.ascii())
      case 4: directories.append(try X509Name(node.children(atLeast: 1)[0]))
      case 6: uris.append(try node.ascii())
      case 7: addresses.append(try node.bytes())
      default: hasOthers = true
      }
    }
  }

  var count: Int { emails.count + hosts.count + directories.count + uris.count + addresses.count }
}
