package import Daemon
import Foundation
package import GRPCServer
package import Identity
package import OpenID

package struct ConsoleSettings: Sendable {
  let listen: ListenAddress
  /// The address at which browsers reach the console; nil for the one that it listens on.
  private let publicURL: URL?
  /// The cluster's name in the bar, and the program's version.
  package var name = "configsync"
  package var version = ""
  package var tls = TLSSettings()
  /// The member's issuers. The sign-in page offers those for people.
  package var issuers: [IssuerSetting] = []
  /// True if people of other machines may read everything while the cluster has permissions switched off.
  package var isAnonymous = false
  /// True if the system may choose a port when the given one is taken.
  package var takesAnyPort = false
  /// The repositories of the sources, and their forges.
  package var sources = DaemonFile()
  /// The folder for the console's clones.
  package var folder = ""
  /// The policy of the member in the same process; nil if there is none.
  package var memberPages: PagePolicy?

  package init(listening url: String, reachedAt outside: String?) throws {
    guard let match = url.wholeMatch(of: #/(https?)://([^/]+)/?/#),
      let address = try? ListenAddress(text: String(match.2), isSecure: match.1 == "https")
    else {
      throw ConsoleError(
        .malformed, "--listen-console must be http://HOST:PORT or https://HOST:PORT")
    }
    listen = address
    publicURL = outside.flatMap { URL(string: $0.hasSuffix("/") ? String($0.dropLast()) : $0) }
    guard outside == nil || ["http", "https"].contains(publicURL?.scheme) && publicURL?.host != nil
    else {
      throw ConsoleError(.malformed, "--console-url must start with http:// or https://")
    }
  }

  /// True if browsers use TLS.
  var isSecure: Bool { publicURL.map { $0.scheme == "https" } ?? listen.isSecure }

  var isLocal: Bool { listen.isLoopback }

  /// A browser sends the session's cookie by itself, so no other origin is ever listed.
  var pages: PagePolicy {
    var policy: PagePolicy = memberPages ?? PagePolicy(origins: [], hosts: [])
    policy.origins = []
    policy.ownOrigin = publicURL?.absoluteString
    policy.hosts += [publicURL?.absoluteString].compactMap(\.self)
    policy.flags = (memberPages == nil ? "--console-url" : "--console-url or --host-whitelist", nil)
    return policy
  }

  /// True if it listens on loopback, and no proxy was declared.
  var isReachedLocally: Bool { isLocal && publicURL == nil }

  /// Returns the console's address for a request's `Host`, without a slash at its end.
  func address(asked host: String) -> String {
    publicURL?.absoluteString ?? "\(isSecure ? "https" : "http")://\(host)"
  }

  /// Returns true if a request needs no proof. Its `Host` must be one that no other site can point here.
  func admitsAnybody(asking host: String) -> Bool {
    let name = host.replacing(/:\d+$/, with: "").lowercased()
    let isOwn =
      ["localhost", listen.host, publicURL?.host].contains(name)
      || name.wholeMatch(of: /[0-9.]+|\[[0-9a-f:]+\]/) != nil
    return isOwn && (isAnonymous || isReachedLocally)
  }
}
