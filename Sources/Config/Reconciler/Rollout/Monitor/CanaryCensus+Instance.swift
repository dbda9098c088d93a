import RecordModel

extension CanaryCensus {
  /// The part of a consumer's record that decisions read. Whole records are too large to copy for a large fleet.
  struct Process {
    /// The ID of the record: its lease, or its number at a relay.
    let id: Int64
    /// The ID that the records of all the process's prefixes share.
    let owner: Int64
    let name: String
    let isWorker: Bool
    let isLibrary: Bool
    let rejectsLive: Bool
    /// True if the process has accepted live keys, and has rejected none since.
    let isHealthy: Bool
    let startedOn: CommitID?
    /// Nil if the process takes no part in rollouts.
    let ownProfile: CanaryProfile?
    /// The same with the labels of all its followers; nil if it can't be a canary of this rollout.
    var profile: CanaryProfile?
    /// The report on this attempt and commit.
    var report: CandidateReport?
    /// The staged folders whose changes it sees under this prefix.
    var folders: Set<String> = []
    var service: Service

    init(id: Int64, of record: ConsumerRecord) {
      self.id = id
      owner = record.owner(reportingAs: id)
      name = record.instance
      isWorker = record.process?.isWorker == true
      isLibrary = record.isLibrary == true
      rejectsLive = record.rejected != nil
      isHealthy = record.isHealthy
      startedOn = record.startedOn?.commit
      ownProfile = record.canary
      profile = record.canary
      service = Service(program: record.program, name: record.programName)
    }

    /// The ID of its instance, which stays the same across restarts. The draw is the hash of the instance's name.
    var instanceID: Int64 {
      guard let draw: Draw = profile?.draw else { return owner }
      let program: UInt64 = service.program.map { UInt64($0.rawValue) + 1 } ?? 0
      return Int64(bitPattern: draw.value ^ program << 48)
    }

    var hasAccepted: Bool { report?.verdict == .accepted }
  }

  /// The identity of the instances that can vouch for each other.
  struct Service: Hashable {
    var program: ProgramTag?
    /// The declared name of the program. Two names may have the same tag.
    var name: String?
    var prefixes: Set<ExactText> = []

    /// A number for records, which is the same in every reconciler.
    var id: Draw {
      let parts: [String] =
        [program.map { "\($0.rawValue)" } ?? "", name ?? ""] + prefixes.sorted().map(\.description)
      return Draw(Int64.hash(of: parts).magnitude)
    }
  }

  /// All running processes with one name and one program that follow a changed prefix.
  struct Instance {
    let id: Int64
    let processes: [Process]
    let folders: Set<String>
    let service: Service
    /// True if the stored selection has the instance, and so the store's records reflect that.
    var isOffered: Bool = false
    var isSelected: Bool = false
    /// True if the current step selects the instance, and no earlier one does.
    var isAdded: Bool = false
    /// True if the monitor has seen the instance accept the live keys.
    var wasHealthy: Bool = false

    /// - Precondition: there is at least one process.
    init(_ processes: [Process]) {
      id = processes[0].instanceID
      self.processes = processes
      var folders: Set<String> = processes[0].folders
      var service: Service = processes[0].service
      for process in processes.dropFirst() {
        folders.formUnion(process.folders)
        service.prefixes.formUnion(process.service.prefixes)
      }
      self.folders = folders
      self.service = service
    }

    /// The main process, or the first worker if the instance has only those.
    var main: Process { processes.first { !$0.isWorker } ?? processes[0] }

    /// Nil if the instance can't be a canary.
    var profile: CanaryProfile? { processes[0].profile }

    /// The name that checks match. An instance without a profile is named `HOST:PID` by default.
    var name: String {
      processes[0].ownProfile?.name ?? processes[0].name.replacing(/:[0-9]+$/, with: "")
    }

    var isHealthy: Bool { processes.contains(where: \.isHealthy) }
    var rejectsLive: Bool { processes.contains(where: \.rejectsLive) }

    /// A worker that has yet to judge the candidate doesn't count. A server that recycles its workers always has some.
    var hasAccepted: Bool {
      isSelected && processes.contains(where: \.hasAccepted)
        && processes.allSatisfy { $0.hasAccepted || $0.isWorker && $0.report?.hasFailed != true }
    }

    /// A process that has rejected its retry. One that also rejects the live keys says nothing about the candidate.
    var rejecter: Process? { processes.first { $0.report?.verdict == .rejected && $0.isHealthy } }
    var hasRejected: Bool { rejecter != nil }

    var leaseSeconds: Int {
      let longest: Int = processes.compactMap(\.profile?.leaseSeconds).max() ?? 1
      return min(MonitorLimits.longestLeaseSeconds, max(1, longest))
    }

    func has(labels: [String: String]) -> Bool {
      processes.contains { $0.profile?.has(labels: labels) == true }
    }

    func isSelected(by entry: Selection.Entry?) -> Bool {
      processes.contains { $0.profile.flatMap { entry?.selects($0) } == true }
    }

    /// Returns true if each process of the canary was alive after a roll call was written. A record doesn't show that: it
    /// outlasts a crash by a lease, and a new leader extends every lease.
    func repeats(_ rollCall: Int?) -> Bool {
      guard let rollCall else { return false }
      return processes.contains(where: \.hasAccepted)
        && processes.allSatisfy { $0.report == nil || $0.report?.rollCall ?? .min >= rollCall }
    }
  }
}

extension ConsumerRecord {
  /// Returns the ID of the record's process. The followers of a Swift service have a lease each, and share only their name.
  func owner(reportingAs id: Int64) -> Int64 {
    if let process { return process.id }
    guard isLibrary == true else { return id }
    return .hash(of: [instance, program.map { "\($0.rawValue)" } ?? ""])
  }
}

extension Int64 {
  /// Returns the 64-bit FNV-1a hash of some strings.
  static func hash(of parts: [String]) -> Int64 {
    Int64(
      bitPattern: parts.joined(separator: "\0").utf8.reduce(0xcbf2_9ce4_8422_2325) {
        ($0 ^ UInt64($1)) &* 0x100_0000_01b3
      })
  }
}
