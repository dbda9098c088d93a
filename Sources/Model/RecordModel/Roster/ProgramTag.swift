/// A hash that tells the programs of a prefix apart, such as a server and a cron job. It is too short to reveal an argument.
package struct ProgramTag: RawRepresentable, Hashable, Sendable, Codable {
  /// The words that always count, as in `python -m app`. From then on, the first option ends the name, since its value
  /// may differ between instances.
  private static let wordCount: Int = 3

  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }

  /// Ignores numbers, such as ports and dates, and a word that is the instance's name.
  package init(command: [String], instance: String?) {
    let words: ArraySlice<String> =
      command.prefix(Self.wordCount)
      + command.dropFirst(Self.wordCount).prefix { !$0.hasPrefix("-") }
    let text: String = words.filter { $0 != instance }.joined(separator: " ").filter {
      !$0.isNumber
    }
    rawValue = text.byteHash
  }

  /// Creates the tag of a library instance or of `render`, whose command line says nothing about its program.
  ///
  /// - Returns: nil for a server without a declared name.
  package init?(declared name: String?, isJob: Bool) {
    guard name != nil || isJob else { return nil }
    let server = ProgramTag(rawValue: (name ?? "").byteHash)
    self = isJob ? server.asJob : server
  }

  /// Returns the tag of the same words under a declared name. Commands with different tags keep different ones, since a
  /// pod's migration inherits the name of its server.
  package func declared(as name: String?) -> ProgramTag {
    ProgramTag(rawValue: rawValue ^ (name?.byteHash ?? 0))
  }

  /// The tag of the same words under `--once`, so that a migration is never taken for its server.
  package var asJob: ProgramTag { ProgramTag(rawValue: ~rawValue) }
}

extension String {
  /// The lowest byte of the 64-bit FNV-1a hash. It depends only on the lowest bytes of the constants.
  var byteHash: UInt8 { utf8.reduce(UInt8(0x25)) { ($0 ^ $1) &* 0xb3 } }
}
