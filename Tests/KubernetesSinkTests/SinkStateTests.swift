import TestSupport
import Testing

@testable import KubernetesSink

struct SinkStateTests {

  @Test(arguments: 0...4, 0...4)
  func twoCrashesAtAnyWritesRestartEachWorkloadOnce(first: Int, second: Int) {
    var cluster: ModelCluster = .running(1)
    for writes in [first, second] {
      cluster.poll(2, writes: writes)
      cluster.restartProcess()
    }
    #expect(cluster.settle(2) == "accepted")
    #expect(cluster.restarts == [[[1, 1], [2, 2]], [[1, 1], [2, 2]]])
  }

  /// Invariants: no pod starts with a mix of two commits, and an acceptance means that all objects
  /// and pods have the goal.
  @Test(.integration) func anAcceptanceIsTrueUnderCrashesFailedWritesAndDrift() {
    for seed in 0..<UInt64(300) {
      var random = SeededRandomNumbers(seed: seed)
      var cluster = ModelCluster()
      cluster.restartProcess(fallsBack: seed.isMultiple(of: 2))
      var goal: UInt8 = 1
      for _ in 0..<100 {
        let index: Int = .random(in: 0...1, using: &random)
        switch Int.random(in: 0..<30, using: &random) {
        case 0, 1, 2: goal = .random(in: 0...3, using: &random)
        case 3: cluster.restartProcess()
        case 4: cluster.snapshot.objects[index] = nil
        case 5: cluster.snapshot.objects[index]?.data["v"] = [99]
        default: break
        }
        guard cluster.poll(goal, writes: .random(in: 0...6, using: &random)) == .accepted else {
          continue
        }
        #expect(goal != 0 && cluster.values == [goal, goal], "seed \(seed)")
        #expect(cluster.restarts.allSatisfy { $0.last == [goal, goal] }, "seed \(seed)")
      }
      #expect(
        cluster.restarts.joined().allSatisfy { $0[0] == $0[1] && $0[0] != 99 }, "seed \(seed)")
      #expect(cluster.outlast(4) == "accepted", "seed \(seed)")
    }
  }

  @Test(arguments: [false, true])
  func aFailedUpdateReturnsToThePreviousStampAndItsRevertRestartsNothing(isNewProcess: Bool) {
    var cluster: ModelCluster = .running(1)
    let before: [LiveObject?] = cluster.snapshot.objects
    if isNewProcess { cluster.restartProcess() }
    for _ in 0..<30 {
      #expect(cluster.settle(0).hasPrefix("rejected: deployment/x did not become ready"))
    }
    #expect(cluster.values == [1, 1])
    #expect(cluster.settle(1) == "accepted")
    #expect(cluster.snapshot.objects == before)
    #expect(cluster.restarts[0] == [[1, 1], [0, 0], [1, 1]])
  }

  /// The update is written at the first poll. It is taken back at the second if it crashes, and at the twelfth if it hangs.
  @Test(arguments: 0...13, 0...4)
  func aCrashAtAnyPointNeitherLosesTheFallbackNorRepeatsTheUpdate(polls: Int, writes: Int) {
    for bad in [ModelDeployment.crashingValue, ModelDeployment.hangingValue] {
      var cluster: ModelCluster = .running(1)
      for _ in 0..<polls { cluster.poll(bad) }
      cluster.poll(bad, writes: writes)
      for _ in 0..<2 {
        cluster.restartProcess()
        #expect(cluster.settle(bad).hasPrefix("rejected"))
      }
      #expect(cluster.restarts[0] == [[1, 1], [bad, bad], [1, 1]])
      // A workload that the update had not reached yet is spared.
      #expect([cluster.restarts[0], [[1, 1]]].contains(cluster.restarts[1]))
    }
  }

  @Test func removingTheAnnotationRetries() {
    var cluster: ModelCluster = .running(1)
    #expect(cluster.settle(0).hasSuffix("annotate configmap/a configsync/rejected-revision-"))
    cluster.snapshot.objects[0]?.memo.rejectedRevision = nil
    #expect(cluster.poll(0) == .rollingOut && cluster.values == [0, 0])
  }

  @Test func aNewProcessDoesNotTakeBackAnUpdateThatHadSucceeded() {
    var cluster: ModelCluster = .running(1)
    cluster.settle(2)
    cluster.restartProcess()
    cluster.deployments[0]?.hasDatabase = false
    #expect(cluster.settle(2).hasPrefix("rejected") && cluster.values == [2, 2])
  }

  @Test(arguments: [UInt8(0), 1])
  func pausingABadUpdateBlocksNeitherItsFallbackNorItsRevert(goal: UInt8) {
    var cluster: ModelCluster = .running(1)
    cluster.poll(0)
    cluster.deployments[0]?.isPaused = true
    for _ in 0..<20 { cluster.poll(goal) }
    #expect(cluster.restarts[1].last == [1, 1])
  }

  @Test func dataThatWasAcceptedWithoutPodsStaysAtTheNextScaleUp() {
    var cluster: ModelCluster = .running(1, replicas: 0)
    #expect(cluster.outlast(2) == "accepted")
    cluster.deployments[0]?.desired = 1
    cluster.deployments[0]?.hasRoom = false
    #expect(cluster.outlast(2) == "accepted" && cluster.values == [2, 2])
  }

  @Test func aDeadlineLeftFromAnEarlierUpdateFailsNothing() {
    var progress = WorkloadProgress(of: ModelCluster.sink.workloads[0], in: ModelCluster.sink)
    progress.noteBaseline(Workload())
    let workload = Workload(
      available: 0, exceededDeadline: .seconds(10), pods: [Pod(name: "a", state: .unready)])
    #expect(progress.judge(workload, onTrial: false, at: .zero) == .updating(until: .seconds(10)))
    #expect(
      progress.judge(workload, onTrial: false, at: .seconds(10))
        == .failing(
          .init(reason: "deployment/x did not become ready within 10s", persistsAt: .seconds(10))))
  }

  @Test func driftIsRepairedWhileTheKeysAreRejected() {
    var cluster: ModelCluster = .running(1)
    cluster.snapshot.objects[0] = nil
    #expect(cluster.settle(nil) == "rejected: invalid")

    #expect(cluster.values == [1, 1] && cluster.restarts[0].count == 1)
  }

  @Test func theFirstObjectsDoNotWaitForTheirWorkload() {
    var cluster = ModelCluster()
    cluster.deployments[0] = nil
    #expect(cluster.settle(1).hasPrefix("blocked: deployment/x does not exist"))
    #expect(cluster.values == [1, 1])
    cluster.deployments[0] = ModelDeployment(name: "x")
    #expect(cluster.settle(1) == "accepted")
  }

  @Test func aControllerThatRemovesTheStampCausesFewRestarts() {
    var cluster: ModelCluster = .running(1)
    for _ in 0..<20 {
      cluster.deployments[0]?.stamp = nil
      cluster.settle(1)
    }
    #expect(cluster.restarts[0].count == 1 + SinkLimits.repairs)
    #expect(cluster.settle(1).hasPrefix("blocked: the field manager 'argocd'"))
  }

  @Test(arguments: [false, true])
  func aLaterCrashCountsOnlyAgainstACandidate(isCandidate: Bool) {
    var cluster: ModelCluster = .running(1)
    #expect(cluster.outlast(2, isCandidate: isCandidate) == "accepted")
    cluster.deployments[1]?.instances[0].pod.restarts += 1
    #expect(
      cluster.settle(2, isCandidate: isCandidate).hasPrefix(isCandidate ? "rejected" : "accepted"))
    #expect(cluster.values == (isCandidate ? [1, 1] : [2, 2]))
  }

  @Test func aCanaryNeedsPodsThatUseItsObjects() {
    var cluster: ModelCluster = .running(1)
    cluster.deployments[0]?.desired = 0
    cluster.deployments[1]?.inputs = []
    #expect(
      cluster.settle(2, isCandidate: true) == "blocked: no pod of the canary uses configmap/a")
    cluster.deployments[1]?.desired = 0
    #expect(cluster.settle(2, isCandidate: true) == "blocked: the canary has no pods")
  }
}
