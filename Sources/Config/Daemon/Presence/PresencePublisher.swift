import ConfigSyncClient
import Foundation
import RecordModel
import Records
import StoreModel

/// The writer of a reconciler's records about itself. It writes only when they change, so an idle
/// reconciler creates no revisions.
struct PresencePublisher {
  private struct Publication: Equatable {
    var key: String
    var record: PresenceRecord
    /// The registration; nil on standby.
    var registration: RegistrationRecord?
  }

  private let presence: SourcePresence
  private let process: ProcessPresence
  private let repository: String?
  private let hasOwnRollout: Bool
  private let requiresSignatures: Bool
  private let checkout: String?
  private let pollLeaseSeconds: Int64
  private var published: Publication?
  /// The key of a record that was written before the source's name was known.
  private var unnamedKey: String?
  private var lastRead: ContinuousClock.Instant = .now
  private var pollLease: Int64?
  private var withdrawnThrough: Int64?
  /// The numbers of polls and runs that were last acted on.
  private var polls: Int = 0
  private var runs: Int = 0

  /// - Parameters:
  ///   - repository: the URL or path of the source, without credentials.
  ///   - interval: the time between two polls.
  ///   - hasOwnRollout: true if the config file stages the source's commits.
  ///   - checkout: see `RegistrationRecord.checkout`.
  init(
    _ presence: SourcePresence, of process: ProcessPresence, repository: String?,
    interval: Duration,
    hasOwnRollout: Bool, requiresSignatures: Bool, checkout: String? = nil
  ) {
    self.checkout = checkout
    self.hasOwnRollout = hasOwnRollout
    self.requiresSignatures = requiresSignatures
    self.presence = presence
    self.process = process
    self.repository = repository
    pollLeaseSeconds = 2 * interval.components.seconds + PresenceLimits.pollLeaseMargin
  }

  /// Keeps the records current until the task is cancelled.
  consuming func run() async {
    let presence: SourcePresence = presence
    async let _: Void = every(PresenceLimits.tick) { presence.changes.continuation.yield() }
    for await _ in presence.changes.stream {
      let expiry: String? = process.certificateExpiry?.formatted(.iso8601)
      presence.update { $0.certificateExpiry = expiry }
      let state: SourcePresence.State = presence.current
      var failure: String?
      do { try await publish(state) } catch { failure = "\(error)" }
      presence.update { $0.publishError = failure }
      presence.handled.continuation.yield(state.condition.activations)
    }
  }

  private mutating func publish(_ state: SourcePresence.State) async throws {
    let source: String? = state.condition.reportedSource
    if let key: String = unnamedKey, source != PresenceRecord.unnamedSource {
      // The record expires with its lease anyway, and must not hold up the real one.
      if (try? await process.client.delete(.key(Array(key.utf8)))) != nil { unnamedKey = nil }
    }
    guard let source else { return }
    // A source that is registered for this repository is reported as having no reconciler.
    if source == PresenceRecord.unnamedSource, unnamedKey == nil, repository != nil,
      try await RecordReader(EtcdRecordStore(process.client, reading: .linearizable)).statuses()
        .contains(where: {
          $0.registration?.repository == repository && $0.registration?.retirement == nil
        })
    {
      return
    }
    let lease: Int64 = try await process.lease.id()
    var next: Publication = Publication(
      key: ReservedKeys.presence(of: source, lease: lease), record: state.record)
    if next.record.isActive {
      next.record.pollLease = try await renewPollLease(polls: state.condition.polls)
      if state.condition.isBehind { withdrawnThrough = nil }
      next.record.withdrawnThrough = withdrawnThrough
      next.registration = RegistrationRecord(
        instance: next.record.instance, repository: repository, branch: state.condition.branch)
      if hasOwnRollout { next.registration?.hasOwnRollout = true }
      if requiresSignatures { next.registration?.requiresSignatures = true }
      next.registration?.checkout = checkout
    }
    try await forgetIfAltered()
    if next != published { try await write(next, of: source, lease: lease) }
    if next.record.isActive { try await checkRefusals(of: source, state: state) }
  }

  /// Renews the poll lease if there was a poll since its last renewal, and returns it.
  private mutating func renewPollLease(polls: Int) async throws -> Int64? {
    guard polls != self.polls else { return pollLease }
    if let lease = pollLease, try await process.client.renewLease(lease) == nil { pollLease = nil }
    if pollLease == nil {
      do {
        pollLease = try await process.client.grantLease(seconds: pollLeaseSeconds).id
      } catch let error as ClientError where error.cause == .quotaExceeded {
        // With `--max-user-leases` reached, only the time of the last poll is unknown.
      }
    }
    self.polls = polls
    return pollLease
  }

  /// Reads the record back now and then, since a restored store has an older one under the same lease.
  private mutating func forgetIfAltered() async throws {
    let due: ContinuousClock.Instant =
      lastRead + PresenceLimits.tick * PresenceLimits.ticksBetweenReads
    guard let known = published, .now >= due else { return }
    let stored: ClientItem? = try await process.client.range(.key(Array(known.key.utf8))).items
      .first
    lastRead = .now
    if try stored?.value != ReservedKeys.encode(known.record) { published = nil }
  }

  private mutating func write(_ next: Publication, of source: String, lease: Int64) async throws {
    var items: [(key: String, value: [UInt8], lease: Int64)] = [
      (next.key, try ReservedKeys.encode(next.record), lease)
    ]
    if let registration = next.registration {
      items.append(
        (ReservedKeys.registration(of: source), try ReservedKeys.encode(registration), 0))
    }
    // If the outcome is unknown, the store may have either version.
    published = nil
    try await process.client.put(items)
    published = next
    if source == PresenceRecord.unnamedSource { unnamedKey = next.key }
  }

  /// Asks the store whether the source has an open refusal, after each run that may have opened or
  /// closed one. Only the store knows which of them an operator has rejected.
  private mutating func checkRefusals(of source: String, state: SourcePresence.State) async throws {
    guard state.condition.runs != runs else { return }
    if runs == 0 || state.hasRefusal || state.condition.isBehind {
      let records: RecordReader = RecordReader(
        EtcdRecordStore(process.client, reading: .linearizable))
      let status: SourceStatus? = try await records.status(of: source)
      presence.update { $0.hasRefusal = status?.breakingRefusal != nil && state.condition.isBehind }
      if let latest: RefusedCommit = status?.openRefusals.first, !state.condition.isBehind {
        withdrawnThrough = latest.revision
        presence.changes.continuation.yield()
      }
    }
    runs = state.condition.runs
  }
}
