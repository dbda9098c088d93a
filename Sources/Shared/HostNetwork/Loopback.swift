/// The names and addresses by which a host reaches only itself.
package enum Loopback {
  /// Decides by the text alone, since DNS could answer differently later.
  package static func contains(_ host: String) -> Bool {
    let parts: [Substring] = host.split(separator: ".", omittingEmptySubsequences: false)
    return ["localhost", "::1", "[::1]"].contains(host.lowercased())
      || parts.count == 4 && parts[0] == "127"
        && parts.allSatisfy { UInt8($0).map(String.init) == String($0) }
  }
}
