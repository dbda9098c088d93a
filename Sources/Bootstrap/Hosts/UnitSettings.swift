import Checkout
import Foundation

/// The environment with which one of the package's systemd units starts.
package struct UnitSettings: Sendable {
  /// A unit, by the name of its environment file.
  package enum Unit: String, CaseIterable, Sendable {
    case member = "member.env"
    case reconciler = "run.env"
    case backup = "backup.env"
    case relay = "relay.env"
  }

  package let unit: Unit
  package internal(set) var variables: [String: String] = [:]
  /// False if the settings name a file that exists only on the host.
  package internal(set) var hasAllFiles: Bool = true

  /// Parses an `EnvironmentFile` of systemd.
  ///
  /// - Throws: `OperationError` for a line that systemd would silently ignore or misread.
  init(of unit: Unit, parsing text: String) throws {
    self.unit = unit
    var pending: String = ""
    let lines: [Substring] = text.split(
      omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    for (index, raw) in (lines + [""]).enumerated() {
      let line: String = (exchange(&pending, with: "") + raw).trimmingCharacters(in: .whitespaces)
      if line.isEmpty || line.hasPrefix("#") || line.hasPrefix(";") { continue }
      if line.hasSuffix("\\") {
        pending = String(line.dropLast())
        continue
      }
      guard let match = line.wholeMatch(of: /([A-Za-z_][A-Za-z0-9_]*)\s*=\s*(.*)/) else {
        throw OperationError(
          .refused, "line \(index + 1) must be NAME=VALUE, without 'export' or a byte order mark")
      }
      let quoted: Substring? = match.2.wholeMatch(of: /(["'])(.*)\1/)?.2
      guard quoted != nil || !match.2.contains(/^["']|\s#/) else {
        throw OperationError(
          .refused,
          "line \(index + 1) has an unclosed quote or a trailing comment, which systemd would read "
            + "as part of the value")
      }
      variables[String(match.1)] = String(quoted ?? match.2)
    }
  }

  /// The words of `CONFIGSYNC_FLAGS`, which the unit appends to its command.
  package var flags: [String] {
    (variables["CONFIGSYNC_FLAGS"] ?? "").matches(of: /(?:"[^"]*"|'[^']*'|\S)+/).map {
      $0.output.filter { $0 != "\"" && $0 != "'" }
    }
  }

  /// Returns the values of a flag in `CONFIGSYNC_FLAGS`, which is given with its spellings.
  func values(of names: [String]) -> [String] {
    let words: [String] = flags.flatMap { word in
      word.hasPrefix("-") ? word.split(separator: "=", maxSplits: 1).map(String.init) : [word]
    }
    return zip(words, words.dropFirst()).filter { names.contains($0.0) }.map(\.1)
  }

  /// Returns the value of a flag, which is given without its dashes, or else that of its variable.
  func setting(_ flag: String) -> String? {
    values(of: ["--" + flag]).last
      ?? variables["CONFIGSYNC_" + flag.uppercased().replacing("-", with: "_")]
  }

  /// The names of the variables whose values are files that the unit reads, sorted.
  var fileVariables: [String] {
    variables.filter {
      !$0.value.isEmpty && $0.key.contains(/^CONFIGSYNC_(.*_FILE|.*_CONFIG|CACERT|CERT|KEY)$/)
    }.keys.sorted()
  }
}
