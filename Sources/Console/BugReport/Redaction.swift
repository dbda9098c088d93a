import Foundation
import HostSystem

/// The rules that keep secrets out of a report. Settings come first: a password or token in them is
/// also hidden wherever else it occurs.
package struct Redaction: Sendable {
  private static let mark = "(hidden)"
  /// Parts of the names whose values are hidden, unless the name says that it is a file.
  private static let words = [
    "pass", "secret", "token", "key", "credential", "user", "auth", "cookie",
  ]
  /// Endings of the names of settings whose value should be a path, but may be the file's content.
  private static let fileEndings: [String] = [
    "file", "cert", "config", "signers", "known_hosts", "ssh", "openpgp",
  ]
  /// The length from which a hidden value is searched for. A shorter one would match everywhere.
  private static let shortestSecret = 6

  private var secrets: Set<String> = []
  /// True if the last setting was hidden. Kubernetes gives a variable as a `name` and then a `value`.
  private var hasHiddenLast = false

  package init() {}

  /// Returns a line for a setting.
  package mutating func setting(_ name: String, _ separator: String, _ value: String) -> String {
    let (lowered, value) = (name.lowercased(), value.trimmingCharacters(in: .whitespaces))
    let isVariable = lowered.hasSuffix("value")
    let bare = value.trimmingCharacters(in: ["\"", "'"])
    let namesFile: Bool =
      Redaction.fileEndings.contains(where: lowered.hasSuffix) && !lowered.hasSuffix("profile")
    let isSecret =
      Redaction.words.contains(where: lowered.contains) && !lowered.hasSuffix("file")
      || isVariable && hasHiddenLast || SecretPath.isKeyOrToken(bare)
      || namesFile && !SecretPath.isSafeToShow(bare)
    // A value may hold further settings: flags, or YAML on one line.
    let holdsSecret =
      !lowered.hasSuffix("file")
      && (Redaction.words + ["value"]).contains(where: value.lowercased().contains)
    hasHiddenLast = !value.isEmpty && (isSecret || holdsSecret || isVariable)
    guard hasHiddenLast else { return name + separator + value }
    secrets.formUnion(
      value.matches(of: /--(?:password[ =]|user[ =][^\s:]*:)([^\s"']+)/).map { String($0.1) })
    if isSecret {
      secrets.insert(lowered.contains("user") ? String(bare.drop { $0 != ":" }.dropFirst()) : bare)
    }
    return name + separator + Redaction.mark
  }

  /// Returns the settings of a file of variables or of YAML, without comments and other lines.
  package mutating func settings(_ text: String) -> String {
    let variable = /\s*(?:export )?((?:CONFIGSYNC|ETCD)_\w+)\s*(=)(.*)/
    let member = /([ -]*[A-Za-z][\w.-]*)(: |:$)(.*)/
    var lines = ""
    // The indentation of the line that has begun a text of several lines.
    var block: Int?
    for line in text.trimmingPrefix("\u{feff}").split(whereSeparator: \.isNewline) {
      let indent = line.prefix { $0 == " " }.count
      if let block, indent > block { continue }
      block = line.contains(/: +[|>]/) ? indent : nil
      guard let found = line.wholeMatch(of: variable) ?? line.wholeMatch(of: member) else {
        continue
      }
      let bare = found.3[..<(found.3.firstRange(of: /(^|\s)#/)?.lowerBound ?? found.3.endIndex)]
      let value = found.3.prefixMatch(of: /\s*(?:"(?:[^"\\]|\\.)*"|'[^']*')/)?.0 ?? bare
      lines += setting(String(found.1), String(found.2), String(value)) + "\n"
    }
    return lines
  }

  /// Returns a text without hidden values. Of a URL the scheme, host and port stay, since the path of
  /// a webhook may be its secret.
  package func text(_ text: String) -> String {
    let known = secrets.filter { $0.count >= Redaction.shortestSecret }
      .sorted { ($0.count, $0) > ($1.count, $1) }
    let cleaned = known.reduce(text) { $0.replacingOccurrences(of: $1, with: Redaction.mark) }
    let lines = cleaned.components(separatedBy: "\n").map(Redaction.withoutPasswords)
    let parts = lines.joined(separator: "\n").components(separatedBy: "://")
    return (parts.prefix(1) + parts.dropFirst().map(Redaction.afterScheme)).joined(separator: "://")
  }

  /// Hides the passwords that a line of a log names as such: in flags, headers and fields.
  private static func withoutPasswords(_ line: String) -> String {
    // The pattern is too slow for every line of a long log.
    let lowered = line.lowercased()
    guard
      ["password", "--user", "authorization", "token", "secret"].contains(where: lowered.contains)
    else { return line }
    let named =
      #/
      (?i)( --password\s | --user[\s=][^\s:]*: | authorization:\s*
        | (?:password|token|secret|authorization)(?:=|":\s*) )
      (?:(?:basic|bearer)\s)? (?: "(?:[^"\\]|\\.)*" | '[^']*' | \S+ )
      /#
    return line.replacing(named) { "\($0.1)\(mark)" }
  }

  private static func afterScheme(_ text: String) -> String {
    let url = text.prefix { !$0.isWhitespace && $0 != "\"" }
    let address = url.lastIndex(of: "@").map { url[$0...].dropFirst() } ?? url
    // After a slash, an @ may belong to a password or to a path.
    if url[..<address.startIndex].contains(where: "/?#".contains) {
      return mark + text[url.endIndex...]
    }
    let host = address.prefix { !"/?#".contains($0) }
    let user = address.startIndex == url.startIndex ? "" : mark + "@"
    let path = host.endIndex == url.endIndex ? "" : "/" + mark
    return "\(user)\(host)\(path)\(text[url.endIndex...])"
  }
}
