/// The fields of a page of pods that the sink reads.
struct PodList: Decodable, Sendable {
  private struct Page: Decodable { var `continue`: String? }

  private struct Item: Decodable {
    struct Spec: Decodable { var nodeName: String? }

    var metadata: Metadata
    var spec: Spec?
    var status: Status
  }

  private struct Metadata: Decodable {
    struct Owner: Decodable, Equatable {
      var kind: String
      var name: String
    }

    var name: String
    var creationTimestamp: String?
    var deletionTimestamp: String?
    var labels: [String: String]?
    var annotations: [String: String]?
    var ownerReferences: [Owner]?

    /// A selector may also match the pods of a canary or a job.
    func belongs(to workload: Resource) -> Bool {
      let owner: Owner =
        workload.kind == .deployment
        ? .init(
          kind: "ReplicaSet", name: workload.name + "-" + (labels?["pod-template-hash"] ?? ""))
        : .init(kind: workload.kind.rawValue, name: workload.name)
      return ownerReferences?.contains(owner) == true
    }
  }

  private struct Status: Decodable {
    struct Condition: Decodable {
      var type: String
      var status: String
    }

    var phase: String?
    var conditions: [Condition]?
    var initContainerStatuses: [Container]?
    var containerStatuses: [Container]?

    var containers: [Container] { (initContainerStatuses ?? []) + (containerStatuses ?? []) }

    /// On a dead node, a pod loses its condition `Ready`, while its containers keep their last status.
    var state: Pod.State {
      let holding: [String] = conditions?.filter { $0.status == "True" }.map(\.type) ?? []
      if holding.contains("Ready") { return .ready }
      if holding.contains("DisruptionTarget") || phase == "Unknown" { return .pending }
      let unready: [Container] = containers.filter { $0.ready != true }
      if unready.contains(where: \.lacksImage) { return .pending }
      if unready.contains(where: \.crashesRepeatedly) { return .crashing }
      return unready.contains(where: \.hasTriedData) ? .unready : .pending
    }
  }

  private struct Container: Decodable {
    struct Detail: Decodable {
      var reason: String?
      var startedAt: String?
    }

    var ready: Bool?
    var restartCount: Int
    var state: [String: Detail]?

    var waitsFor: String? { state?["waiting"]?.reason }
    var lacksImage: Bool { waitsFor?.contains("Image") == true }
    var crashesRepeatedly: Bool {
      waitsFor == "CrashLoopBackOff" && restartCount > 0
        || restartCount > 1 && state?["running"] == nil
    }
    /// A container also can't start if it refers to a key that the data lacks.
    var hasTriedData: Bool { waitsFor == nil || waitsFor == "CreateContainerConfigError" }
  }

  private var metadata: Page
  private var items: [Item]

  /// The token for the next page; nil on the last one.
  var next: String? { metadata.continue == "" ? nil : metadata.continue }

  func pods(of workload: Resource, annotation: String) -> [Pod] {
    items.filter {
      $0.metadata.belongs(to: workload) && !["Failed", "Succeeded"].contains($0.status.phase)
    }.map { item in
      Pod(
        name: item.metadata.name, stamp: item.metadata.annotations?[annotation],
        state: item.metadata.deletionTimestamp == nil ? item.status.state : .terminating,
        restarts: item.status.containers.reduce(0) { $0 + $1.restartCount },
        node: workload.kind == .daemonSet ? item.spec?.nodeName : nil,
        createdAt: item.metadata.creationTimestamp ?? "",
        startedAt: item.status.containers.compactMap { $0.state?["running"]?.startedAt }.max())
    }
  }
}
