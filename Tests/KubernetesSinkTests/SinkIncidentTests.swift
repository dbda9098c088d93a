import ConfigSyncClient
import Foundation
import RecordModel
import TestSupport
import Testing

@testable import KubernetesSink

struct SinkIncidentTests {
  /// Invariants: a rollback stays, only a harmful value is taken back, an acceptance is true of every pod, and the
  /// last good commit arrives once the workloads are healthy.
  @Test(.slow) func noIncidentUndoesARollbackOrLosesAGoodCommit() {
    let harmful: [UInt8] = [ModelDeployment.crashingValue, ModelDeployment.hangingValue]
    let seeds: UInt64 =
      ProcessInfo.processInfo.environment["MODEL_SEEDS"].flatMap { UInt64($0) } ?? 300
    var fallbacks: Int = 0
    for seed in 0..<seeds {
      var random = SeededRandomNumbers(seed: seed)
      var cluster: ModelCluster = .running(10, replicas: 2)
      var commits: [UInt8] = [10]
      var undone: Set<UInt8?> = []
      for step in UInt8(11)..<200 {
        switch Int.random(in: 0..<40, using: &random) {
        case 0, 1:
          commits.append(Bool.random(using: &random) ? step : harmful[Int(step % 2)])
          cluster.isFinal = cluster.isFinal && commits.last == commits.dropLast().last
        case 2 where commits.count > 1 && commits.last != commits.dropLast().last:
          undone.insert(commits.removeLast())
          cluster.isFinal = true
        case 3...8: disturb(&cluster, using: &random)
        default: break
        }
        let goal: UInt8 = commits[commits.count - 1]
        let verdict: SinkState.Verdict? = cluster.poll(goal)
        undone.remove(goal)
        #expect(!undone.contains(cluster.values[0]), "seed \(seed)")
        #expect(
          cluster.values[0] == goal || harmful.contains(goal) && !cluster.isFinal, "seed \(seed)")
        #expect(
          verdict != .accepted
            || cluster.instances.allSatisfy { [[], [goal, goal]].contains($0.values) },
          "seed \(seed)")
      }
      for index in 0...1 {
        cluster.deployments[index]?.image = 1
        cluster.deployments[index]?.hasRoom = true
      }
      let last: UInt8 = commits.last { !harmful.contains($0) } ?? 10
      #expect(
        cluster.outlast(last) == "accepted"
          && cluster.instances.allSatisfy { $0.values == [last, last] }, "seed \(seed)")
      fallbacks += cluster.fallbacks
    }
    #expect(fallbacks > seeds / 2)
  }

  private func disturb(_ cluster: inout ModelCluster, using random: inout SeededRandomNumbers) {
    let index: Int = .random(in: 0...1, using: &random)
    switch Int.random(in: 0..<5, using: &random) {
    case 0: cluster.deployments[index]?.image = .random(in: 0...3, using: &random)
    case 1: cluster.deployments[index]?.desired = .random(in: 0...4, using: &random)
    case 2: cluster.deployments[index]?.hasRoom = Int.random(in: 0...2, using: &random) > 0
    case 3: cluster.deployments[index]?.instances.removeAll { _ in Bool.random(using: &random) }
    default: cluster.restartProcess()
    }
  }

  @Test func aCrashIsTakenBackAtOnceAndASlowUpdateNever() {
    var cluster: ModelCluster = .running(1, replicas: 30)
    #expect(cluster.settle(2) == "accepted")
    for _ in 0..<2 { cluster.poll(0) }
    #expect(cluster.values == [2, 2])
  }

  @Test func aWorkloadThatCompletedItsUpdateKeepsTheData() {
    var cluster: ModelCluster = .running(1)
    cluster.deployments[0]?.toleratesAnyValue = true
    cluster.deployments[1]?.hasRoom = false
    #expect(cluster.settle(0).contains("is waiting for a node"))
    cluster.deployments[1]?.hasRoom = true
    #expect(cluster.outlast(0).hasPrefix("rejected: deployment/y") && cluster.values == [0, 0])
  }

  @Test(arguments: [false, true]) func oneWorkloadKeepsNoDataFromAnother(isMissing: Bool) {
    var cluster: ModelCluster = .running(1)
    cluster.deployments[1]?.isPaused = true
    if isMissing { cluster.deployments[1] = nil }
    #expect(
      cluster.outlast(2).contains(
        isMissing ? "deployment/y does not exist" : "deployment/y is paused"))
    #expect(cluster.deployments[0]?.instances.map(\.values) == [[2, 2]])
  }

  @Test func aTerminatingPodWithOldDataPreventsSuccess() {
    var cluster: ModelCluster = .running(1)
    cluster.deployments[0]?.keepsTerminatingPods = true
    #expect(cluster.settle(2).hasSuffix("still has the previous data"))
    cluster.deployments[0]?.keepsTerminatingPods = false
    #expect(cluster.settle(2) == "accepted")
  }

  @Test(arguments: [false, true]) func anEditCausesARestartOnlyIfAPodHasStarted(isEvicted: Bool) {
    var cluster: ModelCluster = .running(1)
    cluster.snapshot.objects[0]?.data["v"] = [99]
    if isEvicted { cluster.deployments[0]?.instances = [] }
    #expect(
      cluster.settle(1) == "accepted" && cluster.instances.allSatisfy { $0.values == [1, 1] })
    #expect(cluster.restarts[0].count == (isEvicted ? 2 : 1))
  }

  @Test func aCanarySurvivesAnEviction() {
    var cluster: ModelCluster = .running(1)
    cluster.settle(2, isCandidate: true)
    cluster.deployments[0]?.instances = []
    cluster.deployments[0]?.hasRoom = false
    #expect(cluster.outlast(2, isCandidate: true).hasPrefix("stuck"))
    cluster.deployments[0]?.hasRoom = true
    #expect(cluster.settle(2, isCandidate: true) == "accepted")
  }

  @Test func withoutPodsTheSinkDeliversAndSaysWhatItLacks() {
    var cluster: ModelCluster = .running(1)
    cluster.showsPods = false
    #expect(cluster.settle(2) == "accepted")
    #expect(cluster.settle(0).contains("list pods") && cluster.fallbacks == 0)
  }

  @Test func dataThatReachesNoPodIsNoSuccess() {
    var cluster: ModelCluster = .running(1)
    for index in 0...1 { cluster.deployments[index]?.inputs[0].overrides = ["v": "fixed"] }
    #expect(cluster.settle(1).hasPrefix("blocked: no pod gets v from configmap/a"))
    cluster.deployments[0]?.inputs = []
    #expect(cluster.settle(1).hasPrefix("blocked: deployment/x does not use"))
  }

  @Test func aPartitionIsNeitherAFailureNorASuccess() {
    var progress = WorkloadProgress(
      of: Resource(kind: .statefulSet, name: "q"), in: ModelCluster.sink)
    let pods: [Pod] = [
      Pod(name: "q-0", state: .ready), Pod(name: "q-1", stamp: "new", state: .ready),
    ]
    let workload = Workload(
      stamp: "new", desired: 2, total: 2, available: 2, partition: 1, pods: pods)
    _ = progress.judge(workload, onTrial: false, at: .zero)
    let standing: WorkloadProgress.Standing = progress.judge(
      workload, onTrial: false, at: SinkLimits.settleTime)
    #expect(
      standing
        == .stuck(
          "statefulset/q is updated down to its partition, and the pods below it keep the previous data"
        ))
  }

  @Test(.integration) func byDefaultTheObjectsFollowTheLiveKeysWhateverThePodsDo() {
    for seed in 0..<UInt64(300) {
      var random = SeededRandomNumbers(seed: seed)
      var cluster: ModelCluster = .running(10, replicas: 2, fallsBack: false)
      var goal: UInt8 = 10
      for _ in 0..<150 {
        switch Int.random(in: 0..<20, using: &random) {
        case 0:
          goal =
            [ModelDeployment.crashingValue, ModelDeployment.hangingValue, 11, 12].randomElement(
              using: &random) ?? goal
        case 1: cluster.deployments[0]?.hasDatabase.toggle()
        case 2...5: disturb(&cluster, using: &random)
        default: break
        }
        cluster.poll(goal)
        #expect(
          cluster.values == [goal, goal] && cluster.snapshot.memo == SinkMemo(), "seed \(seed)")
      }
    }
  }

  @Test func crashesAreReportedAtOnceRejectedIfTheyPersistAndForgottenIfTheyEnd() {
    var cluster: ModelCluster = .running(1, fallsBack: false)
    #expect(
      cluster.settle(0).hasPrefix(
        "stuck: deployment/x did not become ready, because its new pods crash"))
    #expect(cluster.outlast(0).hasPrefix("rejected") && cluster.values == [0, 0])
    for index in 0...1 { cluster.deployments[index]?.toleratesAnyValue = true }
    #expect(cluster.outlast(0) == "accepted")
  }

  @Test(arguments: [false, true]) func aCanaryToleratesCrashesWhileItStarts(recovers: Bool) {
    var cluster: ModelCluster = .running(1, fallsBack: false)
    #expect(cluster.settle(0, isCandidate: true).hasPrefix("stuck"))
    for index in 0...1 { cluster.deployments[index]?.toleratesAnyValue = recovers }
    #expect(cluster.outlast(0, isCandidate: true).hasPrefix(recovers ? "accepted" : "rejected"))
    #expect(cluster.values == (recovers ? [0, 0] : [1, 1]))
  }

  @Test(arguments: [false, true]) func aNewImageGetsTheRejectedData(isNewProcess: Bool) {
    var cluster: ModelCluster = .running(1)
    #expect(cluster.outlast(0).hasPrefix("rejected") && cluster.values == [1, 1])
    if isNewProcess { cluster.restartProcess() }
    for index in 0...1 {
      cluster.deployments[index]?.image = 2
      cluster.deployments[index]?.toleratesAnyValue = true
    }
    #expect(cluster.outlast(0) == "accepted" && cluster.values == [0, 0])
  }

  @Test func dataThatAnEarlierReleaseRejectedStaysRejectedUntilTheNextCommit() {
    var cluster: ModelCluster = .running(1)
    cluster.outlast(0)
    let restarts: [[[UInt8?]]] = cluster.restarts
    cluster.snapshot.objects[0]?.memo.rejectedTemplates = []
    cluster.restartProcess(fallsBack: false)
    #expect(cluster.outlast(0).hasPrefix("rejected") && cluster.restarts == restarts)
    #expect(cluster.settle(2) == "accepted" && cluster.snapshot.memo == SinkMemo())
  }

  @Test func theFirstPodsAfterAScaleUpAreWatched() {
    var cluster: ModelCluster = .running(1, replicas: 0)
    #expect(cluster.outlast(0) == "accepted")
    cluster.deployments[0]?.desired = 1
    #expect(cluster.outlast(0).hasPrefix("rejected: the first pods") && cluster.values == [0, 0])
  }

  @Test func aLateOutageIsReportedWithoutAFallback() {
    var cluster: ModelCluster = .running(1)
    for index in 0...1 { cluster.deployments[index]?.toleratesAnyValue = true }
    #expect(cluster.settle(0) == "accepted")
    cluster.deployments[0]?.toleratesAnyValue = false
    #expect(cluster.outlast(0).hasPrefix("stuck") && cluster.fallbacks == 0)
  }

  @Test func aWorkloadThatIsRecoveringFromAFallbackGetsAnother() {
    var cluster: ModelCluster = .running(1)
    cluster.settle(0)
    for hasRoom in [false, true] {
      for index in 0...1 {
        cluster.deployments[index]?.instances = []
        cluster.deployments[index]?.hasRoom = hasRoom
      }
      cluster.poll(9)
    }
    #expect(cluster.outlast(9).hasPrefix("rejected") && cluster.values == [1, 1])
  }
}
