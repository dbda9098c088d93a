package import RecordModel

/// A request that the reconciler poll a source now, and then its result. It is the value of the
/// source's `ring` key, so each request replaces the previous one.
package struct SyncRecord: Hashable, Sendable, Codable {
  package struct Result: Hashable, Sendable, Codable {
    package enum Outcome: String, Hashable, Sendable, Codable {
      /// The store holds the latest commit of the branch.
      case synced
      /// The latest commit failed validation.
      case refused
      /// The latest commit is valid or unchecked, but was rejected, or held by a suspension, a freeze
      /// or a rollout.
      case held
      /// The repository can't be fetched, or the reconciler failed.
      case failed
    }

    /// The revision of the request. The poll began after it, and so after all earlier requests.
    package var request: Int64
    /// The time in the format of RFC 3339.
    package var finishedAt: String
    package var outcome: Outcome
    /// The latest commit of the branch; nil if the sync failed.
    package var commit: CommitID?
    /// The number of commits that this sync applied.
    package var applied: Int = 0
    /// The reason for `held` or `failed`.
    package var reason: String?

    package init(request: Int64, finishedAt: String, outcome: Outcome) {
      self.request = request
      self.finishedAt = finishedAt
      self.outcome = outcome
    }

    /// The result as a sentence without a period, for the CLI and the console.
    package var summary: String {
      let latest: String = commit?.short ?? "the latest commit"
      let cause: String = reason.map { ": " + oneLine($0) } ?? ""
      return switch outcome {
      case .synced where reason != nil: "The latest commit, \(latest), is live\(cause)"
      case .synced where applied == 0: "Already in sync at \(latest)"
      case .synced:
        "Applied \(applied) \(applied == 1 ? "commit" : "commits"); in sync at \(latest)"
      case .refused: "The latest commit, \(latest), was refused"
      case .held: "The latest commit, \(latest), was not applied\(cause)"
      case .failed: "Sync failed\(cause)"
      }
    }
  }

  /// The time in the format of RFC 3339.
  package var requestedAt: String
  /// The user who asked; nil if unknown, or if a standby reconciler forwarded a webhook.
  package var by: String?
  /// The result; nil while the request is pending.
  package var result: Result?

  package init(requestedAt: String, by: String?) {
    self.requestedAt = requestedAt
    self.by = by
  }

  /// Decodes a `ring` key. Any other value, such as the bare time that a stored key may have, is a
  /// pending request.
  package init(stored value: [UInt8]) {
    let time: String = oneLine(String(decoding: value, as: UTF8.self), bytes: 40)
    self = (try? ReservedKeys.decode(from: value)) ?? SyncRecord(requestedAt: time, by: nil)
  }

  /// Returns the message for a user who may not request a sync of a source.
  package static func permissionHint(for source: String) -> String {
    "requesting a sync needs write permission for \(ReservedKeys.ring(of: source)); "
      + "in access.yaml, give your team's role a grant with 'as: team, source: \(source)'. For an operator role, run 'configsync auth init' again"
  }
}
