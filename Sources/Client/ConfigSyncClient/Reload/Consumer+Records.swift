import NIOConcurrencyHelpers
package import RecordModel

/// The reports of a consumer to the store, from its start to its farewell.
extension Consumer {
  var publication: RecordPublisher.Publication {
    let record: ConsumerRecord = state.withLockedValue { $0.record }
    return trial.withLockedValue { $0.publication(of: record) }
  }

  /// The publication of an instance that exits. One that fails on the live keys just as it is selected must not blame
  /// the candidate.
  private var lastPublication: RecordPublisher.Publication {
    var last: RecordPublisher.Publication = publication
    guard !hasCandidate else { return last }
    last.marker = nil
    if last.record.candidate?.hasFailed != true { last.record.candidate = nil }
    return last
  }

  func publish(_ amend: (inout ConsumerRecord) -> Void = { _ in }) {
    var publication: RecordPublisher.Publication = publication
    amend(&publication.record)
    if !settings.isJob || publication.record.candidate != nil { publisher?.publish(publication) }
  }

  /// Keeps the record in the store until the task is cancelled. It may be called once.
  package func publishRecords(_ client: ConfigClient?) async {
    guard let client else { return }
    await publisher?.run(client, marked: confirm)
  }

  /// Notes that the store has the markers of a trial.
  @Sendable func confirm(_ marker: CanaryState.Trial) {
    trial.withLockedValue { $0.canary?.confirm(marker: marker) }
    wakes.continuation.yield()
  }

  /// Reports that the instance has left, so that it is not missed if it is killed before its exit.
  package func noteStop() {
    state.withLockedValue { $0.noteStop() }
    publish()
  }

  /// Reports the pods of a sink that keep crashing; nil if there are none.
  package func note(crashingPods: String?) {
    state.withLockedValue { $0.note(crashingPods: crashingPods) }
    publish()
  }

  /// Notes that the program has exited before it got the candidate that was offered, so that its exit can't blame that.
  package func noteUnusedCandidate() { trial.withLockedValue { $0.leave() } }

  /// Tells the roster that a command has read the keys once and is done, so that its prefix has had a consumer.
  package func noteFinishedJob() async {
    guard publisher != nil else { return }
    var job: ConsumerSettings = settings
    job.isJob = true
    await signOff(.clean, through: RecordPublisher(job), using: nil)
  }

  /// Tells the roster how a library instance or a job has ended, and removes its record.
  ///
  /// - Parameter writer: the consumer's own publisher, or a new one if that has already said farewell.
  func signOff(
    _ outcome: ConsumerRecord.Outcome, through writer: RecordPublisher?, using shared: ConfigClient?
  ) async {
    guard let writer, settings.feed == nil else { return }
    state.withLockedValue { $0.note(outcome) }
    var brief: ConsumerSettings = settings
    brief.timeout = ConsumerLimits.farewell
    // A task of its own does not inherit the cancellation. If it fails, the record expires.
    _ = await Task { [brief] in
      try await brief.withClient(shared) { await self.introduce($0, through: writer) }
    }.result
    writer.publish(lastPublication)
    await writer.withdraw(
      shared, as: outcome == .error ? .crash : writer.isJob ? .completion : .exit)
  }

  /// Removes the record, even if the task is cancelled.
  package func withdraw(as farewell: ReportTable.Farewell = .exit) async {
    publisher?.publish(lastPublication)
    await publisher?.withdraw(nil, as: farewell)
  }

  /// Makes sure that the last record of a program that has ended by itself is known.
  package func introduce(_ client: ConfigClient?) async {
    await introduce(client, through: publisher)
  }

  private func introduce(_ client: ConfigClient?, through publisher: RecordPublisher?) async {
    let last: RecordPublisher.Publication = lastPublication
    // After a start from the cache, the cluster would only delay the exit.
    guard let client, last.record.hasHadKeys,
      (last.record.rejected ?? last.record.accepted)?.revision ?? 0 > 0
    else { return }
    publisher?.publish(last)
    await publisher?.introduce(client)
  }

  /// Sends the last record of an instance that exits because of its rejection. It stays until its lease expires.
  package func leaveRejection(_ client: ConfigClient?) async {
    var last: RecordPublisher.Publication = lastPublication
    guard let client, last.record.rejected != nil, last.record.hasHadKeys, !settings.isJob else {
      return await withdraw()
    }
    last.record.noteEnd()
    publisher?.publish(last)
    await publisher?.sendOnce(client)
  }
}
