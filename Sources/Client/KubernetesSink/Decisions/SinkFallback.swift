/// The way back from an update: for a candidate, and for live data if the sink has `fallback: true`.
struct SinkFallback: Sendable {
  typealias Version = SinkState.Version

  /// Data that was taken back.
  private struct Failure {
    let data: [ObjectData]
    /// Nil for a candidate.
    let revision: Int64?
    let reason: String
    /// The pod templates with which it failed; none if they are unknown.
    let templates: [String]
  }

  /// The last live version that must not be taken back.
  private(set) var good: Version?
  /// A revision whose keys render to `good`; nil if none is known.
  private var goodRevision: Int64?
  private var failure: Failure?
  /// The last live revision whose history was checked, and whether it allows a return to `good`.
  private(set) var check: (revision: Int64, mayReturn: Bool) = (-1, false)
  private let retryHint: String

  init(of sink: Sink) {
    retryHint =
      ". To try again, run: kubectl -n \(sink.namespace) annotate \(sink.objects[0].resource) "
      + SinkMemo.rejectedAnnotation + "-"
  }

  /// Returns what a new process needs to continue.
  func memo(beside current: Version?, servingTemplates: [String]) -> SinkMemo {
    guard current != good || failure != nil else { return SinkMemo() }
    return SinkMemo(
      previousRevision: goodRevision, previousStamp: goodRevision == nil ? nil : good?.stamp,
      previousTemplates: current == good ? [] : servingTemplates,
      rejectedRevision: failure?.revision,
      rejectedTemplates: failure?.revision == nil ? [] : failure?.templates ?? [])
  }

  /// Learns what an earlier process has written, and returns the version to continue with.
  ///
  /// - Parameter found: the version that all objects have, if they agree.
  mutating func recover(
    from snapshot: SinkSnapshot, finding found: Version?, wanting data: [ObjectData]
  ) -> Version? {
    let memo: SinkMemo = snapshot.memo
    let current: Version? = found?.data == data && found?.stamp != nil ? found : nil
    if current == nil, memo.previousTemplates.isEmpty { good = found }
    // After a restore, the revision may have other keys. The goal must not inherit the old stamp.
    if let previous: [ObjectData] = memo.previousRevision.flatMap({ snapshot.history[$0] }),
      previous != data
    {
      if good == nil || good?.stamp != memo.previousStamp {
        good = Version(data: previous, stamp: memo.previousStamp)
      }
      goodRevision = memo.previousRevision
    }
    if good == nil { good = current }
    guard current == nil, good != nil, let revision: Int64 = memo.rejectedRevision,
      let rejected: [ObjectData] = snapshot.history[revision]
    else { return current }
    failure = Failure(
      data: rejected, revision: revision,
      reason: "a workload did not become ready, so the previous data was restored" + retryHint,
      templates: memo.rejectedTemplates)
    return good
  }

  mutating func noteCheck(of goal: SinkState.Goal) {
    guard !goal.isCandidate, goal.revision != check.revision else { return }
    check = (goal.revision, goal.wayBack != nil)
    goodRevision = goal.wayBack ?? goodRevision
  }

  /// Returns the reason why some data stays rejected. It is tried again if a pod template has changed, or if an operator has
  /// removed its annotation.
  ///
  /// - Parameter isWritten: true once the objects have had that annotation.
  mutating func rejection(of data: [ObjectData], in snapshot: SinkSnapshot, isWritten: Bool)
    -> String?
  {
    guard let known: Failure = failure else { return nil }
    let isRetry: Bool =
      isWritten && snapshot.objects[0] != nil && snapshot.memo.rejectedRevision == nil
      || !known.templates.isEmpty && !snapshot.templates.allSatisfy(known.templates.contains)
    if known.data != data || known.revision != nil && isRetry { failure = nil }
    return failure?.reason
  }

  /// Rules out a fallback from a version.
  mutating func keep(_ version: Version?, at revision: Int64?) {
    goodRevision = revision ?? (good?.data == version?.data ? goodRevision : nil)
    good = version
  }

  /// Returns the version to go back to, and the reason to report; nil if there is no way back.
  ///
  /// The earlier stamp returns a Deployment to its old ReplicaSet, whose pods keep running. If one of them runs with
  /// the failed data, all must restart.
  mutating func takeBack(
    _ failed: Version, of goal: SinkState.Goal, at revision: Int64?, because reason: String,
    in snapshot: SinkSnapshot
  ) -> (version: Version, report: String)? {
    guard var version: Version = good else { return nil }
    let report: String =
      reason + ", so the previous data was restored" + (revision == nil ? "" : retryHint)
    failure = Failure(
      data: failed.data, revision: revision, reason: report, templates: snapshot.templates)
    let all = Workload(stamp: failed.stamp, pods: snapshot.workloads.flatMap { $0?.pods ?? [] })
    if all.pods?.contains(where: {
      $0.stamp == version.stamp && [.ready, .unready].contains($0.state) && all.mayHaveNewData($0)
    }) == true {
      version.stamp = goal.freshStamp
    }
    good = version
    return (version, report)
  }
}
