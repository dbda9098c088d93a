public import GitSource
import Reconciler
import RecordModel
import Records

/// A destination of events, with the file of its secret.
public struct FeedbackDestination: Hashable, Sendable {
  public enum Address: Hashable, Sendable {
    /// The statuses of commits at a forge.
    case status(StatusAddress, context: String)
    /// A URL that gets events as JSON.
    case webhook(OutgoingURL)
    case dashboard(DashboardAddress.Kind, OutgoingURL)
    case chat(ChatKind, OutgoingURL)
  }

  /// The place at which a destination is configured.
  package struct Position: Hashable, Sendable {
    /// An entry such as `statuses[2]`, or a flag.
    let setting: String
    /// The file and the line; nil for a flag.
    let line: String?

    package init(setting: String, line: String? = nil) {
      self.setting = setting
      self.line = line
    }

    var text: String { setting + (line.map { " at " + $0 } ?? "") }
  }

  /// The source whose events are sent; nil for every source.
  public var source: String?
  public var address: Address
  /// File with the forge's token or the key that signs webhooks. It is read for each request.
  /// Empty for a webhook without a signature, and with `githubApp`.
  public var secretFile: String
  package var githubApp: GitHubApp?
  var appProxy: FetchProxy?
  /// PEM file of the authorities that may certify the destination; nil for those of the system.
  public var authoritiesFile: String?
  /// The pull requests that get a commit status, too.
  package var pullRequests: PullRequestScope = .branches
  /// The events for a webhook or a dashboard. Commit statuses have no filter.
  var filter: EventFilter = .init()
  package var position: Position = .init(setting: "statuses")

  public init(source: String?, address: Address, secretFile: String) {
    self.source = source
    self.address = address
    self.secretFile = secretFile
  }

  /// The values of `forge` in the reconciler's file.
  package static let kinds: [String] =
    (StatusAddress.kinds + [.generic]).map(\.rawValue)
    + DashboardAddress.Kind.allCases.map(\.rawValue) + ChatKind.allCases.map(\.rawValue)

  /// Returns the default context of a source's statuses, which tells them from others of the same
  /// commit.
  public static func context(of source: String) -> String { "configsync/\(source)" }

  var getsStatuses: Bool {
    if case .status = address { true } else { false }
  }

  /// Name for messages and metrics. It leaves out the path of a webhook's URL, which may be a
  /// secret.
  var name: String {
    switch address {
    case .status(let address, let context):
      "\(address.kind.rawValue) \(OutgoingURL.host(of: address.api)) \(address.repository) \(context)"
    case .webhook(let url): "generic \(url.label)"
    case .dashboard(let kind, let url): "\(kind.rawValue) \(url.label)"
    case .chat(let kind, let url): "\(kind.rawValue) \(url.label)"
    }
  }
}

/// An event on its way to one destination.
struct Announcement: Hashable, Sendable {
  enum Content: Hashable, Sendable {
    case status(CommitStatus, CommitID)
    case webhook(event: String, delivery: String, body: [UInt8])
    case dashboard(body: [UInt8])
    case chat(body: [UInt8])
  }

  var source: String
  var content: Content

  var bytes: Int {
    switch content {
    case .status(let status, _): status.description.utf8.count + status.context.utf8.count
    case .webhook(_, _, let body), .dashboard(let body), .chat(let body): body.count
    }
  }

  /// Returns true if this announcement makes an older one superfluous: both are statuses of the
  /// same commit and context.
  func replaces(_ older: Announcement) -> Bool {
    guard case .status(let new, let commit) = content,
      case .status(let old, let other) = older.content
    else { return false }
    return commit == other && new.context == old.context
  }
}

extension SourceEvent {
  /// Returns the status that a forge is to show; nil if the event has none, or is about no commit.
  func status(context: String) -> (status: CommitStatus, commit: CommitID)? {
    let state: CommitStatus.State? =
      switch kind {
      case .applied, .running: .success
      case .refused, .aborted: .failure
      case .suspended, .frozen, .staged, .advanced, .stalled, .approval: .pending
      case .stopped, .superseded: .error
      case .corrected, .refreshed, .stale, .drifted, .failing: nil
      }
    guard let state, let commit, !keepsStatus else { return nil }
    let description =
      switch kind {
      case .suspended: "waits: suspended \(message)"
      case .frozen: "waits: changes are frozen \(message)"
      case .stopped: "stopped: \(message)"
      case .refused where findings.hasErrors: findings.filter { $0.severity == .error }.statusText
      default: message
      }
    return (CommitStatus(state, context: context, description: description), commit)
  }

  /// Returns the JSON body of a webhook.
  func body(source: String, time: String, delivery: String, link: String? = nil) throws -> [UInt8] {
    let refusal = facts.map { facts in
      var record = RefusalRecord(facts: facts, diagnostics: findings)
      for index in record.findings.indices {
        let message = record.findings[index].message
        record.findings[index].message = oneLine(message)
      }
      return record
    }
    let author = facts.map { facts in
      var author = facts.changeAuthor
      (author.name, author.email) = (
        oneLine(facts.changeAuthor.name), oneLine(facts.changeAuthor.email)
      )
      return author
    }
    let staged: RolloutRecord.Commit? = rollout?.record.commits.first { $0.commit == commit }
    return try ReservedKeys.encode(
      WebhookBody(
        event: kind.rawValue, source: source, time: time, delivery: delivery, message: message,
        text: EventText(of: self, message: message, source: source, link: link).forChat,
        commit: commit?.text, commitUrl: link,
        subject: (facts?.title ?? staged?.subject).map { oneLine($0) },
        author: author,
        revision: revision,
        puts: kind == .applied ? puts : nil, deletes: kind == .applied ? deletes : nil,
        findings: kind == .refused ? refusal?.findings : nil,
        findingCount: kind == .refused ? refusal?.findingCount : nil,
        keys: keys.isEmpty ? nil : keys.prefix(WebhookBody.keyLimit).map(\.text),
        keyCount: keys.isEmpty ? nil : keys.count,
        step: kind == .running ? nil : rollout?.record.step,
        steps: kind == .running ? nil : rollout?.record.settings.steps.count,
        signal: kind == .aborted ? rollout?.record.failure?.signal : nil,
        rollback: rollback))
  }
}

/// The JSON body of a webhook, as described in Documentation/reference/events.md.
private struct WebhookBody: Encodable {
  /// Keys that the body names; the others are only counted.
  static let keyLimit = 100

  var apiVersion = "configsync/v1"
  var event: String
  var source: String
  var time: String
  /// The id of the announcement, which stays the same if it is sent again.
  var delivery: String
  var message: String
  var text: String
  var commit: String?
  var commitUrl: String?
  var subject: String?
  var author: CommitFacts.Person?
  var revision: Int64?
  var puts: Int?
  var deletes: Int?
  var findings: [RefusalRecord.Finding]?
  var findingCount: Int?
  var keys: [String]?
  var keyCount: Int?
  var step: Int?
  var steps: Int?
  var signal: RolloutRecord.Failure.Signal?
  var rollback: EmergencySummary?
}
