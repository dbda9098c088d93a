import ConfigModel

/// Warnings about URLs whose host can't be resolved as it is written. They quote no values.
enum MalformedURLs {
  /// Characters that show a template, a pattern or an IPv6 address, which are not checked.
  private static let placeholders: Set<UInt8> = Set("$%*<>()[]{}\\|#+".utf8)

  static func warnings(in value: ConfigValue) -> [Diagnostic] {
    switch value.content {
    case .string(let text):
      guard text.utf8.first == UInt8(ascii: "h"), let problem: String = problem(in: text) else {
        return []
      }
      return [
        Diagnostic(
          .urlMalformed, .warning, at: value.span, "the URL \(problem)",
          hint: "write it as https://host:port/path")
      ]
    case .sequence(let items): return items.flatMap(warnings)
    case .map(let members): return members.flatMap { warnings(in: $0.value) }
    case .null, .boolean, .number, .secret: return []
    }
  }

  private static func problem(in text: String) -> String? {
    guard let scheme: String = ["https", "http"].first(where: text.hasPrefix) else { return nil }
    let rest: Substring = text.dropFirst(scheme.count)
    guard rest.hasPrefix("://") else {
      return rest.hasPrefix(":/") || rest.hasPrefix("//") ? "lacks '://' before its host" : nil
    }
    let after: Substring = rest.dropFirst(3)
    if ["http:/", "https:/"].contains(where: after.hasPrefix) { return "has its scheme twice" }
    let authority: Substring = after.prefix { !"/?,;".contains($0) && !$0.isWhitespace }
    // A password may contain any of these delimiters.
    guard !authority.utf8.contains(where: placeholders.contains), !after.isEmpty,
      !after.dropFirst(authority.count).contains("@") || !authority.contains(":")
    else { return nil }
    guard !authority.isEmpty else { return "has no host" }
    let parts: [Substring] = (authority.split(separator: "@").last ?? "").split(
      separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    if parts.count == 2, UInt16(parts[1]) == nil, !parts[1].isEmpty {
      return "has a malformed port"
    }
    // A server's own address may have only a port.
    return parts[0].isEmpty || isHost(parts[0]) ? nil : "has a malformed host"
  }

  private static func isHost(_ host: Substring) -> Bool {
    let labels: [Substring] = (host.hasSuffix(".") ? host.dropLast() : host).split(
      separator: ".", omittingEmptySubsequences: false)
    if labels.count > 2, labels.allSatisfy({ $0.allSatisfy(\.isNumber) }) {
      return labels.count == 4 && labels.allSatisfy { UInt8($0) != nil }
    }
    return labels.allSatisfy { label in
      !label.isEmpty && label.first != "-" && label.last != "-"
        && label.allSatisfy { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" }
    }
  }
}
