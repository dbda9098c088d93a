import Foundation
import GitSource
import Operations
import RecordModel
import Records
import Synchronization
import TestSupport
import Testing

@testable import Reconciler

/// A repository with staging and production, a user's clone of it, and the clusters that follow it.
///
/// Both environments inherit `api` from a base layer, and each has its own `db`. Production's cluster is current.
final class Deployment: Sendable {
  enum Layout: CaseIterable, Sendable {
    case oneSource
    case twoSources
    case twoClusters
    /// As `twoClusters`, but staging's cluster doesn't respond.
    case unreachable
    /// As `twoClusters`, but production's cluster doesn't respond.
    case currentUnreachable
    /// `configsync dev` follows the user's clone.
    case dev
  }

  let git: GitFixture
  let layout: Layout
  let production: SimulatedCluster
  /// The same as `production`, unless there are two clusters.
  let staging: SimulatedCluster
  private let folder: TemporaryFolder
  private let messages = Mutex<[String]>([])

  var origin: String { folder.path + "/origin.git" }
  /// The notes and warnings of all commands so far.
  var notes: String { messages.withLock { $0.joined(separator: "\n") } }
  var hasTwoClusters: Bool { production.context != staging.context }

  init(_ layout: Layout, settings: String = "") async throws {
    self.layout = layout
    git = try GitFixture()
    folder = try TemporaryFolder()
    let origin: String = folder.path + "/origin.git"
    let sources: [String] =
      switch layout {
      case .oneSource, .dev: ["whole"]
      case .twoSources: ["production", "staging"]
      case .twoClusters, .unreachable, .currentUnreachable: ["production"]
      }
    production = SimulatedCluster(
      context: "prod", sources: sources, repository: layout == .dev ? git.path : origin,
      isReachable: layout != .currentUnreachable)
    var other = SimulatedCluster(context: "stage", sources: ["staging"], repository: origin)
    other.isCurrent = false
    other.isReachable = layout != .unreachable
    staging = sources == ["production"] ? other : production

    try git.run("init", "-q", "--bare", "-b", "main", origin)
    try git.run("remote", "add", "origin", origin)
    try git.write([
      "configsync.yaml":
        "apiVersion: configsync/v1\nlayers: {staging: [base], production: [base]}\n\(settings)\n"
    ])
    try await ship(["base/api", "staging/db", "production/db"], "old")
    for cluster in [production, staging] { try cluster.register(followsCheckout: layout == .dev) }
  }

  func sourceName(of environment: String) -> String {
    production.sources == ["whole"] ? "whole" : environment
  }

  /// Returns the live value of a key, from the cluster of its environment.
  func value(of key: String) -> String? {
    (key.hasPrefix("/staging/") ? staging : production).store.values()[key]
  }

  /// Pushes a commit that gives the key `a` of some files a value.
  @discardableResult
  func push(_ files: [String], _ value: String) throws -> CommitID {
    for file in files {
      try git.write([file + ".yaml": "a: \(value)\nb: old\nc: old\nd: old\ne: old\n"])
    }
    try git.commit([:], "Use \(value)")
    try git.run("push", "-qu", "origin", "main")
    return try GitRepository(git.path).resolve()
  }

  /// Does the same, and lets all reconcilers poll.
  @discardableResult
  func ship(_ files: [String], _ value: String) async throws -> CommitID {
    let commit: CommitID = try push(files, value)
    try await poll()
    return commit
  }

  func poll() async throws {
    try await production.poll()
    if hasTwoClusters { try await staging.poll() }
  }

  func remoteTip() throws -> CommitID { try GitRepository(origin).resolve("main") }

  func group(isNarrowed: Bool = false) -> ClusterGroup {
    var group = ClusterGroup(
      current: production, others: hasTwoClusters ? [staging] : [], isNarrowed: isNarrowed)
    // A busy machine must not make a cluster unreachable.
    group.patience = .seconds(300)
    return group
  }

  /// Returns the delivery of `--push --wait` in the user's clone.
  func delivery(of subject: Delivery.Subject, isNarrowed: Bool = false) -> Delivery {
    var delivery = Delivery(of: subject, by: .push, in: group(isNarrowed: isNarrowed))
    delivery.selection.repo = git.path
    delivery.selection.source = layout == .twoSources && subject == .rollback ? "production" : nil
    delivery.waiting = .untilLive
    delivery.tell = { [self] in note($0) }
    return delivery
  }

  func note(_ message: String) { messages.withLock { $0.append(message) } }
}
