package import RecordModel

extension PollTable {
  package struct Name: Hashable, Sendable {
    var user: String
    var subject: ExactText
    var instance: String
    /// See `ProcessIdentity.id`. Two processes never merge, whatever their names.
    var process: Int64?

    /// - Parameter subject: a prefix with a final slash, or a single key.
    package init(user: String, subject: String, instance: String) {
      self.user = user
      self.subject = ExactText(subject)
      self.instance = instance
    }

    var withoutProcess: Name { with(process: nil) }

    func with(process: Int64?) -> Name {
      var name: Name = self
      name.process = process
      return name
    }
  }

  package struct Request: Sendable {
    var name: Name
    var number: UInt64
    var profile: CanaryProfile
    var verdict: PollingInstance.Verdict
    var process: Int64?
    var unusedProcess: Int64
    /// False if the relay is out of sync, so that its candidate may have been withdrawn.
    package var isOnline: Bool = true
    package var traits = InstanceTraits() {
      didSet { name.process = traits.process?.id }
    }

    /// - Parameters:
    ///   - number: grows with each request that arrives.
    ///   - process: the ID in the client's ETag, if it has one.
    ///   - unusedProcess: an ID for an instance that is new. For a process with an ID, it is the same at all relays.
    package init(
      from name: Name, number: UInt64, profile: CanaryProfile, verdict: PollingInstance.Verdict,
      process: Int64?, unusedProcess: Int64
    ) {
      self.name = name
      self.number = number
      self.profile = profile
      self.verdict = verdict
      self.process = process
      self.unusedProcess = unusedProcess
    }
  }

  /// The facts about a chosen version.
  package struct Terms: Sendable {
    /// Nil for a live version.
    package var candidate: (commit: CommitID, process: Int64)?
    /// The time after its arrival at which the request must end, so that the instance shows that it is alive, or retries.
    package var longestWait: Duration?
    /// The version of the reports that the store must have before the instance gets the candidate.
    package var awaitedReports: UInt64?
    /// True if the instance runs a candidate that it must give up.
    package var leavesCandidate: Bool = false

    package init() {}
  }

  package enum Refusal: Error, Sendable { case closed, superseded, full }
}
