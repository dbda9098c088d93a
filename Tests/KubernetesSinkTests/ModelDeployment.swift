@testable import KubernetesSink

/// A Deployment with its controller and kubelets. It replaces one pod at a time, and only by a ready one.
struct ModelDeployment {
  struct Instance {
    var pod: Pod
    let image: Int
    /// The values of the objects when its container last started.
    var values: [UInt8?] = []
  }

  static let crashingValue: UInt8 = 0
  static let hangingValue: UInt8 = 9
  static let brokenImage: Int = 0

  let name: String
  var stamp: String?
  var image: Int = 1
  var desired: Int = 1
  var isPaused: Bool = false
  var hasRoom: Bool = true
  /// False while something that all pods depend on is down.
  var hasDatabase: Bool = true
  var toleratesAnyValue: Bool = false
  var keepsTerminatingPods: Bool = false
  var inputs: [ObjectUse] = ModelCluster.sink.objects.map { ObjectUse(resource: $0.resource) }
  var instances: [Instance] = []

  private var active: [Instance] { instances.filter { $0.pod.state != .terminating } }

  var status: Workload {
    Workload(
      stamp: stamp, template: "\(name)\(image)", desired: desired, total: active.count,
      updated: active.count(where: isCurrent),
      available: active.count { $0.pod.state == .ready }, hold: isPaused ? "is paused" : nil,
      inputs: inputs, otherWriter: "argocd", pods: instances.map(\.pod))
  }

  mutating func step(reading values: [UInt8?], at tick: Int) {
    let time = String(1_000_000 + tick)
    if !keepsTerminatingPods { instances = active }
    if !isPaused { roll(at: time) }
    for (index, instance) in instances.enumerated() where instance.pod.state != .terminating {
      instances[index] = run(instance, reading: values, at: time)
    }
  }

  private func isCurrent(_ instance: Instance) -> Bool {
    instance.pod.stamp == stamp && instance.image == image
  }

  private mutating func roll(at time: String) {
    for (index, instance) in instances.enumerated() {
      let isSurplus: Bool =
        isCurrent(instance)
        ? status.updated > desired : instance.pod.state != .ready || status.available > desired
      if isSurplus { instances[index].pod.state = .terminating }
    }
    guard active.count <= desired, status.updated < desired else { return }
    // The old ReplicaSet replaces its own evicted pods.
    let old: Instance? =
      status.available < desired && status.updated > 0 && active.count < desired
      ? active.first { !isCurrent($0) } : nil
    let pod = Pod(
      name: name + time, stamp: old.map(\.pod.stamp) ?? stamp, state: .pending, createdAt: time)
    instances.append(Instance(pod: pod, image: old?.image ?? image))
  }

  private func run(_ instance: Instance, reading values: [UInt8?], at time: String) -> Instance {
    var next: Instance = instance
    if [.pending, .crashing].contains(instance.pod.state) {
      guard !values.contains(nil), hasRoom || instance.pod.state == .crashing else {
        return instance
      }
      next.values = values
      next.pod.startedAt = time
    }
    let value: UInt8? = toleratesAnyValue ? nil : next.values[0]
    if value == Self.crashingValue || instance.image == Self.brokenImage {
      next.pod.state = .crashing
      next.pod.restarts += 1
      next.pod.startedAt = nil
    } else {
      next.pod.state = value == Self.hangingValue || !hasDatabase ? .unready : .ready
    }
    return next
  }
}
