/// An existing Deployment, StatefulSet or DaemonSet.
struct Workload: Sendable, Equatable {
  /// The sink's annotation of the pod template.
  var stamp: String?
  /// A digest of the workload's name and pod template, without the annotations that only restart it.
  var template: String = ""
  var generation: Int = 1
  /// False until the controller has seen this generation. The counts are outdated until then.
  var isObserved: Bool = true
  var desired: Int = 1
  var total: Int = 1
  var updated: Int = 1
  var available: Int = 1
  /// The number of a StatefulSet's pods that an update leaves alone.
  var partition: Int = 0
  /// A Deployment's progress deadline, if its status says that it was exceeded.
  var exceededDeadline: Duration?
  /// The reason why a new template replaces no pod, such as "is paused".
  var hold: String?
  /// The controller's message about what keeps the workload from being complete.
  var condition: String?
  var inputs: [ObjectUse] = []
  var otherWriter: String?
  /// Nil if the sink may not list pods.
  var pods: [Pod]?

  /// True if the update is done by the rules of `kubectl rollout status`.
  var isComplete: Bool {
    isObserved && updated >= max(desired, total) - partition && available >= desired
  }

  /// The least number of available pods that have the current template.
  var updatedAndAvailable: Int { updated + available - total }

  /// Identifies the containers that have started. Without pods, it is the closest that the status offers.
  var runs: [String] {
    pods?.compactMap(\.run) ?? ["\(template) \(generation) \(total) \(available)"]
  }
}

/// A pod template's reference to a ConfigMap or a Secret.
struct ObjectUse: Sendable, Equatable {
  var resource: Resource
  /// For `envFrom`, the container's own variables, which take precedence. One without a literal value is empty.
  var overrides: [String: String] = [:]
}

/// A workload's pod that has not finished.
struct Pod: Sendable, Equatable {
  enum State: Sendable {
    /// It waits for a node, an image or a volume, or its node is gone. That says nothing about the data.
    case pending
    case unready
    case crashing
    case ready
    case terminating
  }

  var name: String
  var stamp: String?
  var state: State
  var restarts: Int = 0
  /// The node of a DaemonSet's pod.
  var node: String?
  /// The times of its creation and of its containers' latest start, in RFC 3339 and UTC.
  var createdAt: String = ""
  var startedAt: String?

  /// The place that a replacement takes over.
  var slot: String { node ?? name }
  var isFailing: Bool { state == .unready || state == .crashing }
  /// Changes whenever a container starts, and so reads its objects.
  var run: String? { startedAt == nil ? nil : "\(name) \(createdAt) \(restarts)" }
}
