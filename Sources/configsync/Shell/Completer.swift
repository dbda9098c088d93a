import ArgumentParser
import ConfigSyncClient
import Daemon
import Foundation
import OpenID
import RecordModel
import Records
import StoreModel

/// Limits of a completion. When one is reached, the shell gets fewer candidates, or none.
enum CompletionLimits {
  /// Time after which the process exits, so that an unreachable cluster can't freeze the shell.
  static let seconds: TimeInterval = 1.5
  static let keysPerRequest: Int = 200
  static let requests: Int = 25
}

/// Answers the completion scripts, which call `configsync __complete SHELL LINE [WORD]`.
///
/// The first line of the output is `files`, which leaves the word to the shell, or `words`. Each
/// further line is a candidate: quoted for bash, and otherwise followed by a tab and a summary.
enum Completer {
  typealias Candidate = CompletionRequest.Candidate

  static let argument: String = "__complete"

  /// Prints the candidates. It never prompts, and never reports an error.
  static func run(_ arguments: [String]) async {
    guard arguments.count >= 2 else { return }
    let line: ShellLine = ShellLine(arguments[1].unicodeScalars)
    guard let request = try? CompletionRequest(words: Array(line.words.dropFirst())) else { return }
    guard request.subject != .files else { return print("files") }
    let found: [Candidate] = (try? await candidates(for: request)) ?? []
    let replaced: String? = arguments[0] == "bash" ? arguments.dropFirst(2).first ?? "" : nil
    let lines: [String] = lines(found, for: request, line: arguments[1], bashWord: replaced)
    print((["words"] + lines).joined(separator: "\n"))
  }

  /// - Parameter bashWord: the end of the line that bash replaces. It starts after `:`, `=` or an
  ///   open quotation mark. It is nil for other shells, which quote and replace whole words.
  static func lines(
    _ candidates: [Candidate], for request: CompletionRequest, line: String, bashWord: String?
  ) -> [String] {
    let matches: [Candidate] = candidates.filter { candidate in
      candidate.text.utf8.starts(with: request.partial.utf8)
        && printableLine(candidate.text) == candidate.text && !candidate.text.utf8.contains(9)
    }
    guard let bashWord else {
      return matches.map { "\(request.lead)\($0.text)\t\(printableLine($0.summary))" }
    }
    let kept: ShellLine = ShellLine(line.unicodeScalars.dropLast(bashWord.unicodeScalars.count))
    return matches.map {
      kept.quotedForBash(
        (request.lead + $0.text).unicodeScalars.dropFirst(kept.current.unicodeScalars.count))
    }
  }

  /// Returns the keys that begin with `partial`, each cut after its next slash.
  static func keys(
    startingWith partial: String, read: (RecordQuery) async throws -> RecordPage
  ) async throws -> [String] {
    var query: RecordQuery = RecordQuery(prefix: partial)
    query.content = .keys
    query.limit = CompletionLimits.keysPerRequest
    let slash: UInt8 = UInt8(ascii: "/")
    // With nothing typed, the leading slash alone would be a useless candidate.
    let start: Int = max(partial.utf8.count, 1)
    var found: [[UInt8]] = []
    for _ in 0..<CompletionLimits.requests {
      let page: [StoredRecord] = try await read(query).records
      for record in page {
        let end: Int? = record.key.dropFirst(start).firstIndex(of: slash)
        let name: [UInt8] = end.map { Array(record.key[...$0]) } ?? record.key
        if found.last != name { found.append(name) }
      }
      guard page.count == query.limit, let last: [UInt8] = found.last else { break }
      // The next request skips the remaining keys under the last prefix.
      let isPrefix: Bool = last.count > start && last.last == slash
      query.advance(to: isPrefix ? Array(last.dropLast()) + [slash + 1] : last + [0])
    }
    return found.filter { partial.hasPrefix("/.") || !ReservedKeys.contains($0) }
      .compactMap { String(validating: $0, as: UTF8.self) }
  }

  private static func candidates(for request: CompletionRequest) async throws -> [Candidate] {
    switch request.subject {
    case .fixed(let candidates): return candidates
    case .files: return []
    case .contexts:
      return try ContextFile.load(at: ContextFile.standardPath() ?? "/dev/null").names
        .map { Candidate(text: $0) }
    case .keys, .sources, .members: return try await names(for: request).map { Candidate(text: $0) }
    }
  }

  private static func names(for request: CompletionRequest) async throws -> [String] {
    Thread.detachNewThread {
      Thread.sleep(forTimeInterval: CompletionLimits.seconds)
      _exit(0)
    }
    let cluster: ClusterOptions = try ClusterOptions.parse(
      request.clusterArguments.map {
        $0.hasPrefix("~/")
          ? (ProcessInfo.processInfo.environment["HOME"] ?? "~") + $0.dropFirst() : $0
      })
    var credentials: ClientCredentials? = try cluster.credentials { _ in throw CancellationError() }
    // The exit above could interrupt a refresh and lose the rotated token, so none is attempted.
    if let login: StoredLogin = cluster.storedLogin, let id = UInt64(login.cluster, radix: 16) {
      let source: TokenSource = TokenSource(cluster: id) { _ in
        .success((login.idToken, .distantFuture))
      }
      credentials = ClientCredentials(user: login.user, source: source)
    }
    let (subject, partial): (CompletionRequest.Subject, String) = (request.subject, request.partial)
    return try await ClusterOptions.withClient(
      cluster.endpoints.commaSeparated, credentials: credentials, tls: cluster.tls
    ) { client in
      let store: EtcdRecordStore = EtcdRecordStore(client, reading: .serializable)
      switch subject {
      case .members:
        return try await client.members()
          .map { $0.name.isEmpty ? String($0.id, radix: 16) : $0.name }.sorted()
      case .sources: return try await RecordReader(store).sources()
      default:
        return try await keys(startingWith: partial) { try await store.records(matching: $0) }
      }
    }
  }
}
