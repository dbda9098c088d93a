/// The part of a `RolloutRecord` that lets any reconciler continue the verdict on one prefix's faults.
///
/// Times are in seconds since 1970.
package struct FaultRecord: Hashable, Sendable, Codable {
  /// The faults of one kind that an instance of a program has had on the live keys before the rollout.
  package struct Rate: Hashable, Sendable, Codable {
    package let program: ProgramTag?
    package let kind: ProcessFault.Kind
    package let perHour: Double

    package init(program: ProgramTag?, kind: ProcessFault.Kind, perHour: Double) {
      self.program = program
      self.kind = kind
      self.perHour = perHour
    }
  }

  /// The fault that has last restarted the bake.
  package struct Setback: Hashable, Sendable, Codable {
    package let instance: String
    package let program: ProgramTag?
    package let kind: ProcessFault.Kind
    /// True if a library may only seem to have failed, because its program is a job or gets frozen.
    package let isUnexplained: Bool

    package init(
      instance: String, program: ProgramTag?, kind: ProcessFault.Kind, isUnexplained: Bool
    ) {
      self.instance = instance
      self.program = program
      self.kind = kind
      self.isUnexplained = isUnexplained
    }
  }

  /// A canary whose test another instance must repeat.
  package struct Casualty: Hashable, Sendable, Codable {
    package let instance: String
    /// The IDs of the instance and of its service.
    package let id: Draw
    package let service: Draw
    /// The number of the service's other canaries. Any further one replaces this one.
    package var peers: Int = 0
    package let kind: ProcessFault.Kind
    package let since: Int64
    /// False if such faults are usual.
    package let isSuspicious: Bool
    /// True if it failed right after a reload. It then stays on the list even if it returns.
    package let followsReload: Bool

    package init(
      instance: String, id: Draw, service: Draw, kind: ProcessFault.Kind, since: Int64,
      isSuspicious: Bool, followsReload: Bool
    ) {
      self.instance = instance
      self.id = id
      self.service = service
      self.kind = kind
      self.since = since
      self.isSuspicious = isSuspicious
      self.followsReload = followsReload
    }
  }

  /// The kinds of fault that are usual; nil if none is.
  package var usual: [Rate]?
  /// The instances that are never canaries, because they kept failing before the rollout.
  package var leftOut: [Draw]?
  /// The number of faults that the store showed. A successor takes any further ones for new.
  package var reported: Int = 0

  /// The setbacks since the last whole bake or pause, and the start of the time in which they are compared with the live keys.
  package var setbacks: Int = 0
  package var lastSetback: Setback?
  package var comparedSince: Int64?
  package var down: [Casualty]?
  /// The time at which a canary was first found to be down for a whole record TTL.
  package var firstAbsence: Int64?
  /// The end of the current pause, in which the canaries run the live keys, and the start of the first one.
  package var pausedUntil: Int64?
  package var firstPause: Int64?
  /// True once the live keys have explained a pause.
  package var hasRetried: Bool?
  /// The programs of which a process has started on the candidate since the last setback.
  package var started: [ProgramTag?]?

  package init() {}
}
