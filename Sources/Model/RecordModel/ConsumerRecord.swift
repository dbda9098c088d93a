/// The record in which a running instance of a service tells which configuration it uses.
public struct ConsumerRecord: Hashable, Sendable, Codable {
  /// The keys of the instance's prefix at a revision.
  public struct Position: Hashable, Sendable, Codable {
    /// 0 if the keys are not known to be of this cluster's history.
    public var revision: Int64
    /// Number of keys. It shows later deletions, which leave no revision behind.
    public var keys: Int
    /// The time at which the instance got these values, by its own clock, in the format of RFC 3339.
    public var since: String
    /// Number of keys of each further prefix of the instance. Those have records of their own.
    package var otherKeys: [Int] = []
    /// The revision of the latest put among all keys of the instance; nil if it is unknown.
    package var lastPut: Int64?

    private enum CodingKeys: CodingKey { case revision, keys, since, lastPut }

    /// A name for these keys that, unlike `revision`, changes only with them.
    var version: String? { lastPut.map { "\($0)-\(keys)" } }

    public init(revision: Int64, keys: Int, since: String) {
      (self.revision, self.keys, self.since) = (revision, keys, since)
    }
  }

  /// The way in which a library has seen its process end.
  package enum Outcome: String, Sendable, Codable { case clean, error, unknown }

  public var instance: String
  public var prefix: String
  /// The prefix without its final slash, if the instance also follows the key of that name; nil otherwise.
  public var key: String?
  /// The first prefix of an instance that follows several; nil in the record of that prefix.
  public var firstPrefix: String?
  /// The keys in use; nil if the instance has accepted none.
  public var accepted: Position?
  /// The newest keys, if the instance has rejected them for `reason`.
  public var rejected: Position?
  public var reason: String?
  /// The revision that the instance is putting to use, if that takes long.
  public var pending: Int64?
  /// True if the instance has ended after its rejection; nil otherwise.
  public var hasEnded: Bool?
  /// The expiry of the instance's client certificate, in the format of RFC 3339; nil if it has none.
  public var certificateExpiry: String?
  /// Nil for a server that neither runs under `exec` nor has a declared name.
  package var program: ProgramTag?
  package var programName: String?
  /// True for a declared job, which has a record only at its start, while it tries a candidate, and at its exit.
  package var isJob: Bool?
  /// True for a library, and for any other HTTP client.
  package var isLibrary: Bool?
  /// Set in the last record of a library instance that has signed off.
  package var outcome: Outcome?
  /// Nil unless the instance is a library that sends an ID.
  package var process: ProcessIdentity?
  /// The ids of the workers that have recently made an unhealthy exit. A relay of 0.15.0 lists them instead of logging faults.
  package var unhealthyExits: [Int64]?
  /// True for a process in a terminal's foreground, unless a flag or an option has declared its program or instance.
  package var isInTerminal: Bool?
  /// See `Visitors`. Readers set it, whatever is stored.
  var isVisitor: Bool?
  /// For a sink: the pods that keep crashing, although its keys are accepted.
  package var crashingPods: String?
  /// True once the instance has got a stop signal.
  var isStopping: Bool?
  /// True if the instance has ended without ever having accepted keys.
  var hasNeverRun: Bool?
  /// Nil if the instance can't be a canary: it is too old, or may not read candidates.
  package var canary: CanaryProfile?
  /// The instance's verdict on the candidate for which it is selected; nil if it is not selected.
  package var candidate: CandidateReport?
  /// The candidate with which the process has started; nil if it started on live keys, or those have its values now.
  package var startedOn: StagedCommit?
  /// The instances of a relay's summary; nil in the record of a single instance. Readers get `expanded(lease:)`.
  package var groups: [ConsumerGroup]?
  /// The relay whose summary has this record; nil if the instance has written it.
  package var relay: String?
  /// True if the relay has lost the instance's connection. Its revision is then 0, which says nothing about its values.
  package var isInterrupted: Bool?
  /// The number of instances that a summary has counted without naming them; nil for a named instance.
  package var instances: Int?
  /// The commits behind the revisions. Readers set it, whatever is stored.
  package var commits: ConsumerCommits?

  public init(instance: String, prefix: String) {
    (self.instance, self.prefix) = (instance, prefix)
  }

  /// The reason why the pending revision makes no progress; nil if the instance knows of none.
  package var obstacle: String? { rejected == nil && pending != nil ? reason : nil }

  /// Returns true if the instance follows a key.
  package func follows(key other: [UInt8]) -> Bool {
    other.starts(with: prefix.utf8) || key?.utf8.elementsEqual(other) == true
  }
}

extension ReservedKeys {
  /// Returns the key of a consumer's record. The lease keeps instances apart that have the same name.
  public static func consumer(of followed: String, lease: Int64) -> String {
    consumers(of: followed) + "@" + String(UInt64(bitPattern: lease), radix: 16)
  }
}

extension ConsumerRecord {
  /// Returns the records among the keys of the consumers' folder, by prefix and instance. Jobs are left out, and so
  /// are the rejections of commands that have never run, beside instances that do.
  ///
  /// - Parameter items: the keys, the one that was created last first.
  package static func all(in items: [(key: [UInt8], value: [UInt8], lease: Int64)])
    -> [ConsumerRecord]
  {
    var newer: [String: Set<InstanceName>] = [:]
    var records: [ConsumerRecord] = items.flatMap {
      identified(key: $0.key, value: $0.value, lease: $0.lease)
    }
    .map(\.record).filter { $0.isJob != true }
    // An instance that has moved to another relay stays in its previous one's summary for a while.
    let connected: [String: [ConsumerRecord]] = Dictionary(
      grouping: records.contains { $0.isInterrupted == true } ? records : [], by: \.instance)
    records.removeAll { old in
      old.isInterrupted == true
        && connected[old.instance, default: []].contains {
          $0.isInterrupted != true && $0.prefix == old.prefix
            && $0.qualifiedName == old.qualifiedName
        }
    }
    if records.contains(where: { $0.isInTerminal == true }) {
      let visitors = Visitors(
        among: records, entries: items.compactMap { RecentInstance(key: $0.key, value: $0.value) })
      for index in records.indices where visitors.contains(records[index]) {
        records[index].isVisitor = true
      }
    }
    func isNewcomer(_ record: ConsumerRecord) -> Bool {
      guard record.standing == .ended(hasRun: false), record.program != nil else { return false }
      let runs = ProgramRuns(
        items.compactMap { RecentInstance(key: $0.key, value: $0.value) }
          .filter { $0.prefix == record.prefix && $0.isInTerminal != true }.map { ($0, 0) })
      return !runs.hasWorked(record.program)
        && records.contains {
          $0.prefix == record.prefix && $0.isHealthy && $0.counts && $0.program != record.program
        }
    }
    return records.filter { !isNewcomer($0) }
      // The rejection of an instance that has ended counts until the instance is there again.
      .filter { newer[$0.prefix, default: []].insert($0.qualifiedName).inserted || $0.hasProcess }
      .sorted { ($0.prefix, $0.instance) < ($1.prefix, $1.instance) }
  }

  /// The candidate whose values the process may use until it exits.
  package var startingCandidate: StagedCommit? { isJob == true ? candidate?.staged : startedOn }

  /// Returns the running processes that have started on a candidate, by prefix and instance.
  package static func startedOnCandidates(in items: [(key: [UInt8], value: [UInt8], lease: Int64)])
    -> [ConsumerRecord]
  {
    items.flatMap { identified(key: $0.key, value: $0.value, lease: $0.lease) }.map(\.record)
      .filter { $0.startingCandidate != nil && $0.farewell == nil }
      .sorted { ($0.prefix, $0.instance) < ($1.prefix, $1.instance) }
  }

  /// Returns the records in one key of the consumers' folder, each with the id of its process.
  package static func identified(key: [UInt8], value: [UInt8], lease: Int64)
    -> [(id: Int64, record: ConsumerRecord)]
  {
    stored(key: key, value: value, lease: lease)?.identified(lease: lease) ?? []
  }

  /// Returns the record or the summary in one key of the consumers' folder; nil if it has neither.
  package static func stored(key: [UInt8], value: [UInt8], lease: Int64) -> ConsumerRecord? {
    // A service may write into its own folder. Anything but a record of that folder's prefix is no consumer.
    guard lease != 0, !RecentInstance.isKey(key),
      var record: ConsumerRecord = try? ReservedKeys.decode(from: value),
      key.elementsEqual(ReservedKeys.consumer(of: record.prefix, lease: lease).utf8)
    else { return nil }
    record.commits = nil
    return record
  }

  /// Returns the records that a stored one stands for, each with the id of its process.
  package func identified(lease: Int64) -> [(id: Int64, record: ConsumerRecord)] {
    expanded(lease: lease).map { id, record in
      var own: ConsumerRecord = record
      own.isVisitor = nil
      return (id, own)
    }
  }
}
