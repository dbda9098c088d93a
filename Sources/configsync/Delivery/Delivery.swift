import Checkout
import Compiler
import ConfigSyncClient
import Foundation
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

/// Brings a new commit to the branch that a source follows, and waits until it is live.
struct Delivery: Sendable {
  static let waitTimeout: Duration = .seconds(300)
  static let syncTimeout = TimeSpan(.seconds(20))
  private static let pollInterval: Duration = .milliseconds(250)

  /// The name of the commit in messages, such as "rollback".
  let noun: String
  let flags: DeliveryOptions
  let git: GitCredentialOptions
  let cluster: ClusterOptions
  /// True if the commit is for the remote's branch, where there is one.
  let prefersRemote: Bool
  /// False if a pull request's branch is pushed even though the provider's API fails, as an incident calls for.
  var requiresProvider: Bool = false
  /// True if a branch other than the remote's default one must be named, unless the cluster names it.
  var guessesNoBranch: Bool = false
  /// True if the command writes to the store, and needs no repository.
  var bypassesGit: Bool = false
  /// A sentence for the error that the remote can't be reached.
  var offlineAdvice: String = ""

  /// Returns the error with the exit code that it deserves.
  static func failure(of error: any Error) -> any Error {
    if let error = error as? OperationError { return CommandFailure(error) }
    guard let error = error as? GitError else { return error }
    let isConflict: Bool = if case .conflicts = error { true } else { false }
    return CommandFailure(isConflict ? .no : .unknown, error.description)
  }

  /// Returns the sources whose keys a commit changes; nil if no source was found for it.
  func coverage(of keys: [ConfigPath], at site: Site) async -> ChangeCoverage? {
    guard let status: SourceStatus = site.status else { return nil }
    let clone: GitRepository = site.repository
    // A team may be allowed to read only the records of its own source.
    let peers: [SourceStatus]? =
      keys.allSatisfy(status.publishes) || status.scope.only.isAll
      ? []
      : try? await cluster.withReadingClient {
        try await PeerSources(in: $0.records(), clone: clone).peers(of: status)
      }
    return ChangeCoverage(of: keys, for: status, peers: peers)
  }

  /// Returns the forecasts of the other sources of the same files that have rejected commits. Any commit would publish
  /// those, even one that changes none of their keys.
  func forecastsOfPeers(for commit: CommitID, at site: Site, cache: CompileCache = CompileCache())
    async -> [ChangeForecast]
  {
    guard let status: SourceStatus = site.status, !status.scope.only.isAll else { return [] }
    let clone: GitRepository = site.repository
    do {
      return try await cluster.withReadingClient { client in
        var found: [ChangeForecast?] = []
        for peer in try await PeerSources(in: client.records(), clone: clone).peers(of: status) {
          let stored = StoredSource(status: peer, records: client.records())
          guard try await !stored.facts().rejections.isEmpty else { continue }
          found.append(
            try await ChangeForecast(
              of: commit, changing: nil, for: stored, in: clone, clock: .system, cache: cache))
        }
        return found.compactMap(\.self)
      }
    } catch {
      // A team may be allowed to read only the records of its own source.
      printError(
        printableLine(
          "configsync: note: the rejections of other sources were not checked: \(error)"))
      return []
    }
  }

  /// Waits for a commit in each of some sources.
  ///
  /// - Returns: the first source in which it is not live; otherwise the one that applied it last.
  func fate(
    of commit: CommitID, in sources: [SourceStatus], until deadline: ContinuousClock.Instant
  ) async throws -> (source: String, fate: CommitFate)? {
    var latest: (source: String, fate: CommitFate)?
    for status in sources {
      let found: CommitFate = try await fate(
        in: status, until: deadline, endingAt: [.stopped, .suspended, .frozen]
      ) {
        try await $0.fate(
          ofCommit: commit.text, in: status.name, searching: CommitFate.recentEntries)
      }
      guard let revision: Int64 = found.revision else { return (status.name, found) }
      if revision > latest?.fate.revision ?? 0 { latest = (status.name, found) }
    }
    return latest
  }

  /// Triggers a sync, and returns the commit's fate once it is decided or the time is up.
  ///
  /// - Parameters:
  ///   - halts: the states of the source that end the wait.
  ///   - look: reads the commit's current fate.
  func fate(
    in status: SourceStatus, until deadline: ContinuousClock.Instant,
    endingAt halts: [StateRecord.Kind],
    look: @Sendable (RecordReader) async throws -> CommitFate
  ) async throws -> CommitFate {
    try await cluster.withClient { client in
      // A user who may not ask for a sync waits for the next poll.
      let hasSynced: Bool =
        (try? await client.sync(status.name, by: cluster.operatorName, timeout: Self.syncTimeout))
        != nil
      while true {
        let fate: CommitFate = try await look(client.records())
        if fate == .pending, hasSynced,
          let state: StateRecord = try await client.records().status(of: status.name)?.state,
          halts.contains(state.kind)
        {
          return .stopped(
            reason: state.kind == .stopped
              ? state.message : "the source is \(state.kind.rawValue) (\(state.message))")
        }
        // The person at a terminal must learn of a bake at once.
        let isBaking: Bool = if case .staged = fate { true } else { fate == .queued }
        guard fate == .pending || isBaking && flags.wait, .now < deadline else { return fate }
        try await Task.sleep(for: Self.pollInterval)
      }
    }
  }
}

extension OutputOptions {
  /// True if a person reads the output, and can answer.
  var isInteractive: Bool {
    output == .text && isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1
  }
}
