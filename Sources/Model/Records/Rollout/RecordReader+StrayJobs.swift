package import RecordModel

extension RecordReader {
  /// The number of jobs that are looked up. Further ones are left out.
  private static let strayJobLimit: Int = 20

  /// Returns a line for each job that still runs on a candidate which is no longer staged, and has never been live.
  ///
  /// - Parameter jobs: the result of `ConsumerRecord.jobsOnCandidates(in:)`.
  package func strayJobs(among jobs: [ConsumerRecord]) async throws -> [String] {
    var lines: [String] = []
    for job in jobs.uniqued(by: \.instance).prefix(Self.strayJobLimit) {
      guard let candidate: CandidateReport = job.candidate, try await isWithdrawn(candidate) else {
        continue
      }
      lines.append(
        "job \(oneLine(job.instance, bytes: HealthLimits.nameBytes)) of \(oneLine(job.prefix)) "
          + "still runs with the withdrawn candidate \(candidate.commit.short)")
    }
    return lines
  }

  private func isWithdrawn(_ candidate: CandidateReport) async throws -> Bool {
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
