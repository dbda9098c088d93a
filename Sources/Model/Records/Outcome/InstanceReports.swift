package import RecordModel

/// The records and rosters of the instances that a user may see.
package struct InstanceReports: Sendable {
  /// A sign that a program doesn't work with the live keys.
  struct Complaint: Hashable {
    let prefix: String
    let program: ProgramTag?
    /// The revision of the keys that worked before; nil if none are known to have.
    let lastGood: Int64?
    /// The revisions by which it has first and last failed.
    let failed: ClosedRange<Int64>
    /// Continues a sentence about a commit.
    var text: String
  }

  private let consumers: [ConsumerRecord]
  let rosters: [Roster]
  private let isVisible: @Sendable (ConfigPath) -> Bool

  /// - Parameter isVisible: returns true if the user may read the records of a key's service.
  package init(
    consumers: [ConsumerRecord], rosters: [Roster],
    isVisible: @escaping @Sendable (ConfigPath) -> Bool
  ) {
    self.consumers = consumers.filter(\.counts)
    self.rosters = rosters
    self.isVisible = isVisible
  }

  func hides(anyOf keys: [ConfigPath]) -> Bool { !keys.allSatisfy(isVisible) }

  /// Returns the reports of the instances that read any of some keys, or the documents that those are fields of.
  func reading(_ keys: [ConfigPath]) -> InstanceReports {
    func isRead(by prefix: String) -> Bool {
      keys.contains(where: ConfigPath(key: prefix).folder.overlaps)
    }
    return InstanceReports(
      consumers: consumers.filter { isRead(by: $0.prefix) },
      rosters: rosters.filter { isRead(by: $0.prefix) }, isVisible: isVisible)
  }

  /// The complaints of running instances, and then of those that may have stopped.
  var complaints: [Complaint] {
    let running = consumers.compactMap { record in
      record.rejected.map { rejected in
        Complaint(
          prefix: record.prefix, program: record.program, lastGood: record.accepted?.revision,
          failed: rejected.revision...rejected.revision,
          text:
            "was rejected by \(Self.brief(record.instance)) (\(Self.brief(record.reason ?? "no reason")))"
        )
      }
    }
    let remembered = rosters.flatMap(\.unresolved).compactMap { entry, since in
      entry.position.map { position in
        Complaint(
          prefix: entry.prefix, program: entry.program, lastGood: entry.lastGood,
          failed: min(since, position.revision)...position.revision,
          text:
            "was rejected by \(Self.brief(entry.name)), or made it fail, and has not been accepted since"
        )
      }
    }
    // A whole fleet may make the same one.
    return (running + remembered).uniqued {
      var anonymous = $0
      anonymous.text = ""
      return anonymous
    }
  }

  /// Returns true if another instance runs well with a revision. For a command that has never worked, and may be mistyped,
  /// that can be one of any program.
  func hasWorkingPeer(of complaint: Complaint, at revision: Int64) -> Bool {
    let hasWorked = rosters.contains {
      $0.prefix == complaint.prefix && $0.runs.hasWorked(complaint.program)
    }
    return consumers.contains {
      $0.prefix == complaint.prefix && $0.isHealthy && $0.accepted?.revision ?? 0 >= revision
        && ($0.program == complaint.program || !hasWorked)
    }
  }

  private static func brief(_ text: String) -> String {
    oneLine(text, bytes: HealthLimits.nameBytes)
  }
}
