/// An instance's place in the order in which canaries are selected.
///
/// It is encoded as 16 hexadecimal digits, since many JSON parsers round large integers.
package struct Draw: Hashable, Sendable, Codable, Comparable {
  package var value: UInt64

  /// The threshold that selects every instance.
  package static let max: Draw = Draw(.max)

  package init(_ value: UInt64) { self.value = value }

  package init(from decoder: any Decoder) throws {
    let container: any SingleValueDecodingContainer = try decoder.singleValueContainer()
    try self.init(digits: container.decode(String.self), from: decoder)
  }

  init(digits: String, from decoder: any Decoder) throws {
    guard let value: UInt64 = UInt64(digits, radix: 16) else {
      throw DecodingError.dataCorrupted(
        DecodingError.Context(codingPath: decoder.codingPath, debugDescription: "not hexadecimal"))
    }
    self.value = value
  }

  /// The value as 16 hexadecimal digits.
  var digits: String {
    let significant = String(value, radix: 16)
    return String(repeating: "0", count: 16 - significant.utf8.count) + significant
  }

  package func encode(to encoder: any Encoder) throws {
    var container: any SingleValueEncodingContainer = encoder.singleValueContainer()
    try container.encode(digits)
  }

  package static func < (left: Draw, right: Draw) -> Bool { left.value < right.value }
}

/// The rule by which the consumers of one prefix find out whether they are canaries.
package struct Selection: Hashable, Sendable, Codable {
  /// The instances that have all these labels, and whose draw is at most the threshold.
  package struct Entry: Hashable, Sendable, Codable {
    package var labels: [String: String]
    package var threshold: Draw
    /// Running canaries above the threshold, which stay selected after the fleet has grown.
    package var kept: [Draw]?
    /// A canary for each service that shares the prefix, and would have none otherwise.
    package var representatives: [Draw]?
    /// Instances below the threshold that were already unhealthy.
    package var excluded: [Draw]?
    /// True for a last entry that belongs to no step. It keeps the followers of canaries that no other entry selects.
    package var isDerived: Bool?

    package func selects(_ instance: CanaryProfile) -> Bool {
      (instance.draw <= threshold || kept?.contains(instance.draw) == true
        || representatives?.contains(instance.draw) == true)
        && excluded?.contains(instance.draw) != true && instance.has(labels: labels)
    }

    package init(labels: [String: String], threshold: Draw) {
      self.labels = labels
      self.threshold = threshold
    }
  }

  package var source: String
  /// The `RolloutRecord.attempt` that the selection belongs to.
  package var attempt: Int64
  /// The commit that changes this prefix.
  package var commit: CommitID
  /// The current step, counted from 1.
  package var step: Int
  /// Empty if no step has reached the prefix yet. An instance that is selected under another of its
  /// prefixes then still overlays this one, so that it never has half of a commit.
  package var entries: [Entry]
  /// Time without contact to the cluster after which a canary drops the candidate.
  package var ttlSeconds: Int
  /// A number that canaries repeat in their reports, which proves that they were alive after it was written;
  /// nil before the first call. A record alone does not prove that: a new leader extends every lease.
  package var rollCall: Int?
  /// True if instances in a terminal are visitors of the prefix, whatever their draws.
  package var skipsTerminals: Bool?

  package init(
    source: String, attempt: Int64, commit: CommitID, step: Int, entries: [Entry], ttlSeconds: Int
  ) {
    self.source = source
    self.attempt = attempt
    self.commit = commit
    self.step = step
    self.entries = entries
    self.ttlSeconds = ttlSeconds
  }

  /// Returns true if the instance is a canary.
  package func selects(_ instance: CanaryProfile) -> Bool {
    !skips(instance) && entries.contains { $0.selects(instance) }
  }

  private func skips(_ instance: CanaryProfile) -> Bool {
    skipsTerminals == true && instance.isInTerminal == true
  }
}
