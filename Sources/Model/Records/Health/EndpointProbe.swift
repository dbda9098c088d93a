/// A member as the cluster's membership lists it.
package struct ListedMember: Hashable, Sendable {
  package var id: UInt64
  /// The member's name, or its hexadecimal id if it has none yet.
  package var name: String
  /// Empty until the member has started for the first time.
  package var clientURLs: [String]
  package var isLearner: Bool

  package init(id: UInt64, name: String, clientURLs: [String], isLearner: Bool) {
    self.id = id
    self.name = name.isEmpty ? String(id, radix: 16) : name
    self.clientURLs = clientURLs
    self.isLearner = isLearner
  }
}

/// The status that a member reports about itself.
package struct MemberReport: Hashable, Sendable {
  package var member: UInt64
  /// The leader that the member follows; 0 if it has none.
  package var leader: UInt64
  package var term: UInt64
  package var revision: Int64 = 0
  package var appliedIndex: UInt64 = 0
  package var databaseBytes: Int64?
  package var upSeconds: Int64?
  package var responseTime: Duration?
  /// Errors in etcd's format. Every member reports the alarms of all members.
  package var errors: [String] = []

  package init(member: UInt64, leader: UInt64, term: UInt64) {
    self.member = member
    self.leader = leader
    self.term = term
  }
}

/// The results of the requests that were sent to one endpoint.
package struct EndpointProbe: Hashable, Sendable {
  package enum Response: Hashable, Sendable {
    case report(MemberReport)
    case failure(String)
  }

  package enum DataHash: Hashable, Sendable {
    /// Hashes are only comparable if their compaction revisions are equal.
    case value(UInt32, compactRevision: Int64)
    /// The user lacks the role `root`.
    case forbidden
    case failure(String)
  }

  /// A part of a probe that was not carried out, because another member has answered for the endpoint.
  package enum Gap: String, Sendable, CaseIterable {
    case data = "reads and data"
    case alarms = "leader and alarms"
  }

  /// The stage at which a request has failed.
  package enum Obstacle: Sendable {
    /// The host name has no address here, which says nothing about the member.
    case name
    /// Nothing has answered at the address. Another machine may still reach it.
    case route
    /// The endpoint has answered with an error or a bad certificate.
    case endpoint
  }

  package var endpoint: String
  package var response: Response
  /// The error of a linearizable read; nil if the read succeeded or was not attempted.
  package var readFailure: String?
  /// True if the member has responded, but reserves its status for administrators, as etcd does.
  package var isDenied: Bool = false
  /// The hash of the member's data; nil if it was not requested.
  package var hash: DataHash?
  /// Nil unless the request for the status has failed.
  package var obstacle: Obstacle?
  package var gaps: Set<Gap> = []

  package init(endpoint: String, response: Response) {
    self.endpoint = endpoint
    self.response = response
  }

  package var report: MemberReport? {
    guard case .report(let report) = response else { return nil }
    return report
  }

  package var failure: String? {
    guard case .failure(let reason) = response else { return nil }
    return reason
  }
}

extension EndpointProbe.DataHash {
  /// Returns true if two comparable hashes differ.
  package static func differ(_ hashes: [EndpointProbe.DataHash]) -> Bool {
    var seen: [Int64: UInt32] = [:]
    for case .value(let hash, let compactRevision) in hashes {
      if seen.updateValue(hash, forKey: compactRevision) ?? hash != hash { return true }
    }
    return false
  }
}
