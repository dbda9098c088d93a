import ArgumentParser
import Foundation
import Logging

/// Finds flags that take one value and were given several. ArgumentParser silently uses the last.
///
/// This is a warning and no error, since wrapper scripts append a flag to override an earlier one.
struct RepeatedFlags {
  /// A flag in ArgumentParser's description of a command.
  struct Definition: Decodable {
    struct Name: Decodable { var name: String }

    struct Completion: Decodable {
      struct List: Decodable { var values: [String] }

      var list: List?
    }

    var kind: String
    var isRepeating: Bool
    var shouldDisplay: Bool
    /// The long and short names; nil for a positional argument.
    var names: [Name]?
    var valueName: String?
    var abstract: String?
    var sectionTitle: String?
    var completionKind: Completion?
  }

  private struct Occurrence {
    var name: String
    var value: String?
  }

  private struct ToolDescription: Decodable {
    struct Command: Decodable { var arguments: [Definition]? }

    var command: Command
  }

  /// The long names of short flags that are not their first letter, and of synonyms.
  private static let abbreviated: [String: String] = ["at": "rev", "m": "reason", "n": "limit"]

  private let occurrences: [Occurrence]

  /// - Parameter arguments: a command line that ArgumentParser has accepted, so that each word with a dash is a flag.
  init(_ arguments: [String]) {
    let words: [String] = Array(arguments.prefix { $0 != "--" })
    occurrences = words.enumerated().flatMap { index, word -> [Occurrence] in
      guard word.hasPrefix("-"), word != "-" else { return [] }
      let parts: [Substring] = word.split(
        separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      let value: String? = parts.count > 1 ? String(parts[1]) : words.dropFirst(index + 1).first
      let names: [String] =
        word.hasPrefix("--")
        ? [String(parts[0].dropFirst(2))] : parts[0].dropFirst().map(String.init)
      return names.map { Occurrence(name: $0, value: value) }
    }
  }

  /// False if no two flags can be the same. Describing a command is too slow to do for every command line.
  var mayHaveRepetitions: Bool {
    let names: Set<String> = Set(occurrences.map(\.name))
    return names.count < occurrences.count
      || names.contains { name in
        RepeatedFlags.abbreviated[name].map(names.contains) == true
          || (name.count == 1 && names.contains { $0 != name && $0.hasPrefix(name) })
      }
  }

  /// Writes a warning to standard error for each flag of which a value is ignored.
  static func warn(about arguments: [String], of command: any ParsableCommand.Type) throws {
    let flags: RepeatedFlags = RepeatedFlags(arguments)
    guard flags.mayHaveRepetitions else { return }
    let definitions: [Definition] = try definitions(of: command)
    let format: String? =
      flags.occurrences.last { $0.name == "log-format" }?.value ?? environment("LOG_FORMAT")
    let hasLog: Bool = definitions.contains { $0.names?.first?.name == "log-format" }
    for warning in flags.warnings(among: definitions) {
      if hasLog, format == LoggingOptions.Format.json.rawValue {
        Logger(label: "configsync") { JSONHandler(label: $0) }.warning("\(warning)")
      } else {
        printError("configsync: warning: \(warning)")
      }
    }
  }

  static func definitions(of command: any ParsableCommand.Type) throws -> [Definition] {
    try JSONDecoder().decode(ToolDescription.self, from: Data(command._dumpHelp().utf8))
      .command.arguments ?? []
  }

  /// Returns the warnings. They quote no value, which may be a password.
  func warnings(among definitions: [Definition]) -> [String] {
    var result: [String] = []
    for definition in definitions where definition.kind == "option" && !definition.isRepeating {
      let names: [String] = definition.names?.map(\.name) ?? []
      guard let long: String = names.max(by: { $0.count < $1.count }) else { continue }
      let values: [[UInt8]] = values(of: names)
      if Set(values).count > 1 {
        result.append("--\(long) takes one value but was given \(values.count); using the last")
      }
    }
    return result
  }

  private func values(of names: [String]) -> [[UInt8]] {
    occurrences.filter { names.contains($0.name) }.map { Array(($0.value ?? "").utf8) }
  }
}
