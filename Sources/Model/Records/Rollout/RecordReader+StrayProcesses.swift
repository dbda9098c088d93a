package import RecordModel

extension RecordReader {
  /// The number of candidates that are looked up, and of processes that are named. Further ones are left out.
  private static let strayLimit: Int = 20

  /// Returns a line for each process that has started on a candidate which is no longer staged, and has never been live.
  ///
  /// - Parameter records: the result of `ConsumerRecord.startedOnCandidates(in:)`.
  package func strayProcesses(among records: [ConsumerRecord]) async throws -> [String] {
    var withdrawn: Set<StagedCommit> = []
    for candidate in records.compactMap(\.startingCandidate).uniqued(by: \.self).prefix(
      Self.strayLimit) where try await isWithdrawn(candidate)
    {
      withdrawn.insert(candidate)
    }
    let lines: [String] = records.uniqued(by: \.instance).compactMap { record in
      guard let candidate = record.startingCandidate, withdrawn.contains(candidate) else {
        return nil
      }
      let name: String =
        "\(oneLine(record.instance, bytes: HealthLimits.nameBytes)) of \(oneLine(record.prefix))"
      return record.isJob == true
        ? "job \(name) still runs with the withdrawn candidate \(candidate.commit.short)"
        : "process \(name) started on the withdrawn candidate \(candidate.commit.short), and may use its values until it restarts"
    }
    return Array(lines.prefix(Self.strayLimit))
  }

  private func isWithdrawn(_ candidate: StagedCommit) async throws -> Bool {
    // A promotion moves the commit from the first record to the second, so this order can't miss it.
    if let rollout: RolloutStatus = try await rollouts(of: candidate.source).current,
      rollout.phase != .failed,
      rollout.record.commits.contains(where: { $0.commit == candidate.commit })
    {
      return false
    }
    let key: String = ReservedKeys.commits(of: candidate.source) + candidate.commit.text
    return try await record(at: key) == nil
  }
}
