/// Names keys and users in permission errors, in the same words on members and clients.
package enum KeyRangeText {
  /// The length at which a name is cut. A key may be as large as a request.
  private static let maxBytes: Int = 200

  /// Returns a phrase for a key and a range end as etcd's API has them.
  package static func describe(key: some Collection<UInt8>, end: some Collection<UInt8>) -> String {
    if end.isEmpty { return "the key \(quoted(key))" }
    if end.elementsEqual([0]) {
      return key.isEmpty || key.elementsEqual([0]) ? "all keys" : "the keys from \(quoted(key))"
    }
    var successor: [UInt8] = Array(key)
    while successor.last == .max { successor.removeLast() }
    if let last: UInt8 = successor.popLast(), end.elementsEqual(successor + [last + 1]) {
      return "the prefix \(quoted(key))"
    }
    return "the keys from \(quoted(key)) to \(quoted(end))"
  }

  /// Returns a name in quotes, cut to a limit and without control characters.
  package static func quoted(_ name: some Collection<UInt8>) -> String {
    let text: String = String(decoding: name.prefix(maxBytes), as: UTF8.self).unicodeScalars.map {
      scalar in
      switch scalar.properties.generalCategory {
      case .control, .format, .lineSeparator, .paragraphSeparator: "?"
      default: String(scalar)
      }
    }.joined()
    return "'\(text)\(name.count > maxBytes ? "…" : "")'"
  }
}
