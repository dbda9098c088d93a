import ConfigSyncClient

@testable import KubernetesSink

/// Two objects and two workloads, with a sink that can be interrupted between any two writes.
struct ModelCluster {
  static let sink: Sink = .init(
    name: "api", namespace: "shop",
    objects: ["a", "b"].map {
      SinkObject(resource: Resource(kind: .configMap, name: $0), content: .files([]))
    },
    workloads: ["x", "y"].map { Resource(kind: .deployment, name: $0) }, readyTimeout: .seconds(20))

  var snapshot: SinkSnapshot = .init(objects: [nil, nil])
  var deployments: [ModelDeployment?] = [ModelDeployment(name: "x"), ModelDeployment(name: "y")]
  var showsPods: Bool = true
  /// True if the goal is a rollback.
  var isFinal: Bool = false
  /// True if the sink has `fallback: true`.
  private(set) var fallsBack: Bool = false
  private(set) var fallbacks: Int = 0
  /// For each workload, the values of both objects at each of its restarts.
  private(set) var restarts: [[[UInt8?]]] = [[], []]
  private var state: SinkState = .init(sink)
  private var now: Duration = .zero

  var values: [UInt8?] { snapshot.objects.map { $0?.data["v"]?.first } }

  var instances: [ModelDeployment.Instance] { deployments.flatMap { $0?.instances ?? [] } }

  /// Lets the cluster move on without the sink.
  mutating func tick() {
    now += SinkLimits.pollInterval
    let read: [UInt8?] = values
    let time = Int(now.components.seconds)
    for index in deployments.indices { deployments[index]?.step(reading: read, at: time) }
  }

  mutating func restartProcess(fallsBack: Bool? = nil) {
    var sink: Sink = Self.sink
    self.fallsBack = fallsBack ?? self.fallsBack
    sink.fallsBack = self.fallsBack
    state = SinkState(sink)
  }

  /// Polls once. A nil value stands for keys that can't be rendered.
  ///
  /// - Returns: the verdict; nil if the plan had more than `writes` writes, and was cut off.
  @discardableResult
  mutating func poll(_ value: UInt8?, isCandidate: Bool = false, writes: Int = .max) -> SinkState
    .Verdict?
  {
    tick()
    snapshot.workloads = deployments.map { $0?.status }
    for index in deployments.indices where !showsPods { snapshot.workloads[index]?.pods = nil }
    var goal = SinkState.Goal(
      data: value.map { .success([["v": [$0]], ["v": [$0]]]) }
        ?? .failure(ConfigRejection("invalid")),
      revision: Int64(value ?? 0), isCandidate: isCandidate, freshStamp: "\(now)")
    // Each value is its own revision.
    for revision in state.revisionsToRecall(in: snapshot) where revision >= 0 {
      snapshot.history[revision] = [["v": [UInt8(revision)]], ["v": [UInt8(revision)]]]
    }
    if !isFinal {
      goal.wayBack = state.fallbackData(for: goal, in: snapshot)?[0]["v"]?.first.map(Int64.init)
    }
    let plan: SinkState.Plan = state.plan(for: goal, in: snapshot, at: now)
    if plan.purpose == .fallback { fallbacks += 1 }
    for index in plan.objects.prefix(writes) {
      snapshot.objects[index] = LiveObject(
        data: plan.version.data[index], owner: "api", stamp: plan.version.stamp,
        memo: index == 0 ? plan.memo : SinkMemo())
    }
    let read: [UInt8?] = values
    guard plan.objects.count <= writes else { return nil }
    let restarted = Array(plan.workloads.prefix(writes - plan.objects.count))
    for index in restarted {
      deployments[index]?.stamp = plan.version.stamp
      restarts[index].append(read)
    }
    state.complete(restarting: restarted)
    guard restarted == plan.workloads else { return nil }
    return plan.verdict
  }

  /// Returns a cluster whose pods all run a value.
  static func running(_ value: UInt8, replicas: Int = 1, fallsBack: Bool = true) -> ModelCluster {
    var cluster = ModelCluster()
    cluster.restartProcess(fallsBack: fallsBack)
    for index in 0...1 { cluster.deployments[index]?.desired = replicas }
    cluster.settle(value)
    return cluster
  }

  /// Polls for several times `readyTimeout`, and returns the verdict then.
  @discardableResult
  mutating func outlast(_ value: UInt8, isCandidate: Bool = false) -> String {
    for _ in 0..<40 { poll(value, isCandidate: isCandidate) }
    return settle(value, isCandidate: isCandidate)
  }

  /// Polls until there is a verdict, and returns it in words.
  @discardableResult
  mutating func settle(_ value: UInt8?, isCandidate: Bool = false) -> String {
    for _ in 0..<100 {
      switch poll(value, isCandidate: isCandidate) {
      case .accepted: return "accepted"
      case .blocked(let reason): return "blocked: " + reason
      case .rejected(let reason): return "rejected: \(reason)"
      case .stuck(let reason): return "stuck: " + reason
      case .rollingOut, nil: continue
      }
    }
    return "undecided"
  }
}
