import ArgumentParser
import Compiler
import ConfigSyncClient
import Foundation
import GitSource
import HostSystem
import Operations
import RecordModel
import Records
import StoreModel

/// An argument that names keys: a prefix with or without its leading slash, or a file or directory of a source.
struct KeyArgument: Sendable {
  /// Keys among which a similar spelling is searched.
  private static let suggestionKeys: Int64 = 5_000

  let text: String

  init(_ text: String) { self.text = text }

  /// Returns the first meaning for which `matches` is true; nil if there is none.
  ///
  /// - Throws: a denial, unless another meaning matches or the user may read the usual one.
  func selection(where matches: (KeySelection) async throws -> Bool) async throws -> KeySelection? {
    var denial: ClientError?
    for selection in KeySelection.prefixes(for: text) {
      do {
        if let found: KeySelection = try await readable(selection, where: matches) { return found }
        denial = nil
      } catch let error as ClientError where error.cause == .permissionDenied {
        denial = selection.prefix == text || denial != nil ? error : nil
      }
    }
    if let file: KeySelection = fileSelection, try await matches(file) { return file }
    if let denial { throw denial }
    return nil
  }

  /// A grant on `/api/` doesn't cover the prefix `/api`, which includes `/api-v2/`. So a denied prefix is tried as a folder.
  private func readable(
    _ selection: KeySelection, where matches: (KeySelection) async throws -> Bool
  )
    async throws -> KeySelection?
  {
    do {
      return try await matches(selection) ? selection : nil
    } catch let denial as ClientError
      where denial.cause == .permissionDenied && !selection.prefix.hasSuffix("/")
    {
      let folder = KeySelection(prefix: selection.prefix + "/")
      return try await matches(folder) ? folder : nil
    }
  }

  /// Returns the meaning that has keys in the store; nil if none has.
  func selection(
    in client: ConfigClient, at revision: Int64 = 0,
    _ consistency: ClientConsistency = .linearizable
  ) async throws -> KeySelection? {
    try await selection {
      try await client.range(
        .prefix(Array($0.prefix.utf8)), at: revision, limit: 1, consistency, secrets: .hidden
      ).count > 0
    }
  }

  /// Does the same for a command that can use an absolute prefix as it is; nil if that is all it can mean.
  func selectionIfAmbiguous(
    in client: ConfigClient, _ consistency: ClientConsistency = .linearizable
  )
    async throws -> KeySelection?
  {
    guard !text.isEmpty, !(text.hasPrefix("/") && text.hasSuffix("/")) else { return nil }
    guard text.hasPrefix("/") else { return try await selection(in: client, consistency) }
    // Even without keys, the prefix that the user may read is the one to use.
    return try await readable(KeySelection(prefix: text)) {
      _ = try await client.range(
        .prefix(Array($0.prefix.utf8)), limit: 1, consistency, secrets: .hidden)
      return true
    }
  }

  /// Returns the meaning that has one of these keys. If none has, it warns.
  func selection(among keys: some Collection<String>) async throws -> KeySelection {
    guard !text.isEmpty else { return KeySelection(prefix: "") }
    if let found: KeySelection = try await selection(where: { selection in
      keys.contains { selection.contains($0.utf8) }
    }) {
      return found
    }
    warnOfNoMatch(among: keys)
    return KeySelection(prefix: text)
  }

  func warnOfNoMatch(in client: ConfigClient) async {
    var keys: [String] = []
    // In a large store, the second read may end before the similar keys. A user who may not list keys gets no suggestion.
    for start in [absolute.utf8.prefix(2), absolute.utf8.prefix(1)] {
      let found: ClientRangeResult? = try? await client.range(
        .prefix(Array(start)), limit: Self.suggestionKeys, .serializable, secrets: .hidden)
      keys += found?.items.map { String(decoding: $0.key, as: UTF8.self) } ?? []
    }
    warnOfNoMatch(among: keys)
  }

  private var absolute: String { text.hasPrefix("/") ? text : "/" + text }

  private func warnOfNoMatch(among keys: some Collection<String>) {
    let parts: [Substring] = text.split(separator: "/")
    let known = Set(
      keys.map { "/" + $0.split(separator: "/").prefix(parts.count).joined(separator: "/") })
    let inner: String = "/" + parts.joined(separator: "/") + "/"
    let holders = Set(
      keys.compactMap { key in
        (key + "/").firstRange(of: inner).map { String((key + "/")[..<$0.upperBound].dropLast()) }
      })
    let near: String? =
      holders.isEmpty
      ? Spelling.nearest(to: String(inner.dropLast()), among: known.sorted())
      : holders.sorted().prefix(3).joined(separator: "' or '")
    let shown: String = SecretPath.isKeyOrToken(text) ? "the argument" : "'\(text)'"
    printError(
      printableLine(
        "configsync: warning: no key matches \(shown)"
          + (near.map { ". Did you mean '\($0)'?" }
            ?? (HistoryPoint.commit(named: text) == nil
              ? "" : ". To name a commit, use --rev, or in 'log' --since and --until"))
      ))
  }

  /// If the working tree is invalid, as it may be during an incident, the last commit says which keys a file has.
  private var fileSelection: KeySelection? {
    guard access(text, F_OK) == 0, let whole = try? GitRepository(text),
      let source = try? GitRepository(text, directory: whole.nearestSource(to: text))
    else { return nil }
    func keys(of tree: SourceTree?) -> KeySpace? {
      tree.flatMap { compileValues($0, cache: CompileCache()).keySpace }
    }
    guard
      let space: KeySpace = keys(of: try? source.workingTree())
        ?? keys(of: try? source.tree(of: source.resolve()))
    else {
      printError(
        "configsync: note: the keys of '\(printableLine(text))' are unknown, because its source is invalid: name their prefix instead"
      )
      return nil
    }
    return KeySelection(ofFile: text, in: source, keys: space)
  }
}

/// The keys that a command is limited to, as its argument or as `--prefix`.
struct PrefixOptions: ParsableArguments {
  @Argument(
    help: ArgumentHelp(
      "A prefix, or a file that stands for its keys. Default: all keys.", valueName: "prefix"))
  var positional: String?

  @Option(name: [.long, .customShort("p")], help: "The same as the argument.")
  var prefix: String?

  var argument: KeyArgument? { (positional ?? prefix).map(KeyArgument.init) }

  func validate() throws {
    guard positional == nil || prefix == nil else { throw ValidationError("name only one prefix") }
  }
}
