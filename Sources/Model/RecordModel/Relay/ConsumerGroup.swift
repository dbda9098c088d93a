/// Consumers of one prefix that a relay has found in the same state.
package struct ConsumerGroup: Hashable, Sendable, Codable {
  /// A named instance. It is encoded as a list of strings, since a summary may name many thousands.
  package struct Member: Hashable, Sendable, Codable {
    /// The number that identifies the process, as a lease does for a consumer without a relay.
    package var id: Int64
    package var instance: String
    /// The name and the draw of its `CanaryProfile`, if it has one.
    package var name: String
    package var draw: Draw
    package var process: ProcessIdentity?

    package init(id: Int64, instance: String, profile: CanaryProfile? = nil) {
      self.id = id
      self.instance = instance
      name = profile?.name ?? instance
      draw = profile?.draw ?? Draw(0)
    }

    package init(from decoder: any Decoder) throws {
      var fields: any UnkeyedDecodingContainer = try decoder.unkeyedContainer()
      id = Int64(bitPattern: try Draw(digits: fields.decode(String.self), from: decoder).value)
      instance = try fields.decode(String.self)
      draw = fields.isAtEnd ? Draw(0) : try Draw(digits: fields.decode(String.self), from: decoder)
      name = fields.isAtEnd ? instance : try fields.decode(String.self)
      process =
        fields.isAtEnd ? nil : try ProcessIdentity(text: fields.decode(String.self), from: decoder)
    }

    package func encode(to encoder: any Encoder) throws {
      var fields: any UnkeyedEncodingContainer = encoder.unkeyedContainer()
      // Strings avoid the dynamic casts that JSON's coders make for each value of another type.
      try fields.encode(Draw(UInt64(bitPattern: id)).digits)
      try fields.encode(instance)
      let hasName: Bool = name != instance || process != nil
      if draw != Draw(0) || hasName { try fields.encode(draw.digits) }
      if hasName { try fields.encode(name) }
      if let process { try fields.encode(process.text) }
    }
  }

  /// The record of each instance, without its names.
  package var state: ConsumerRecord
  package var count: Int
  /// All instances during a rollout, and otherwise the first few.
  package var members: [Member]

  /// The number of instances that `members` leaves out.
  var unnamed: Int { max(0, min(count, SummaryLimits.instances) - members.count) }
}

/// The limits of a relay's summaries.
package enum SummaryLimits {
  /// Instances that a group names outside a rollout. Further ones are counted.
  package static let namedInstances: Int = 20
  /// Groups of a prefix above which certificate expiries, then labels, then reasons no longer separate instances.
  static let groups: Int = 64
  /// The lowest and the highest revisions that are kept exactly. Instances in between count as having the lowest of theirs.
  static let exactRevisions: Int = 4
  /// The largest count that is believed.
  static let instances: Int = 100_000_000
  /// Relays that a summary lists. Further sidecars are left out.
  static let relays: Int = 500
  /// Farewells in a summary. The instances of further ones count as vanished.
  static let departures: Int = 10_000
  /// Faults in a summary. The oldest ones are dropped.
  static let faults: Int = 2_000
  /// Lost canaries that a relay remembers for a prefix. Further ones are dropped.
  static let lostCanaries: Int = 10_000
}

extension ConsumerRecord {
  /// The number of instances that the record stands for.
  package var weight: Int { instances ?? 1 }

  /// Returns the record itself, or for a relay's summary a record for each named instance and one for the rest of each group.
  ///
  /// - Parameter lease: the id of the record's writer.
  package func expanded(lease: Int64) -> [(id: Int64, record: ConsumerRecord)] {
    guard let groups: [ConsumerGroup] else {
      var own: ConsumerRecord = self
      own.relay = nil
      own.instances = nil
      return [(lease, own)]
    }
    var found: [(id: Int64, record: ConsumerRecord)] = []
    for group in groups {
      var record: ConsumerRecord = group.state
      record.prefix = prefix
      record.relay = instance
      record.groups = nil
      record.instances = nil
      for member in group.members {
        record.instance = member.instance
        record.canary?.name = member.name
        record.canary?.draw = member.draw
        record.process = member.process
        found.append((member.id, record))
      }
      guard group.unnamed > 0 else { continue }
      record.instance = "\(group.unnamed) more via \(instance)"
      record.instances = group.unnamed
      record.process = nil
      found.append((lease, record))
    }
    return found
  }

  /// Returns the number of instances behind records. An instance has a record for each of its prefixes, and a
  /// restarted one may have two for a while.
  package static func countInstances(of records: [ConsumerRecord]) -> Int {
    var direct: Set<[String]> = []
    // An instance that has changed relays is in both summaries for a while.
    var named: Set<[String]> = []
    var relayed: [String: [String: Int]] = [:]
    var processes: Set<Int64> = []
    for record in records {
      let first: String = record.firstPrefix ?? record.prefix
      if let process: ProcessIdentity = record.process {
        processes.insert(process.id)
      } else if record.relay == nil {
        direct.insert([first, record.instance])
      } else if record.instances != nil
        || named.insert([first, record.prefix, record.instance]).inserted
      {
        relayed[first, default: [:]][record.prefix, default: 0] += record.weight
      }
    }
    return relayed.values.reduce(direct.count + processes.count) { $0 + ($1.values.max() ?? 0) }
  }
}
