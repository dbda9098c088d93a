/// A sink's objects and workloads as the API server has them, in the order of its settings. A missing
/// one is nil.
struct SinkSnapshot: Sendable {
  var objects: [LiveObject?] = []
  var workloads: [Workload?] = []
  /// The data of the revisions that `SinkState.revisionsToRecall` has named, if the store has them.
  var history: [Int64: [ObjectData]] = [:]

  var memo: SinkMemo { objects[0]?.memo ?? SinkMemo() }
  var templates: [String] { workloads.compactMap { $0?.template } }
}

/// An existing ConfigMap or Secret.
struct LiveObject: Sendable, Equatable {
  static let ownerAnnotation: String = "configsync/sink"
  static let stampAnnotation: String = "configsync/stamp"

  var data: ObjectData
  /// The name of the sink that owns the data.
  var owner: String?
  var stamp: String?
  var memo: SinkMemo = .init()
  var resourceVersion: String = ""
  var isImmutable: Bool = false
  var secretType: String?
  /// The field manager, other than the sink, that wrote last.
  var otherWriter: String?
}

extension Sink {
  /// Returns the reason why the sink must not write its objects; nil if it may.
  func ownershipObstacle(in snapshot: SinkSnapshot) -> String? {
    for case (let wanted, let object?) in zip(objects, snapshot.objects) {
      let resource: Resource = wanted.resource
      if let type: String = wanted.secretType, type != object.secretType {
        return "\(resource) does not have the type \(type): delete it, and the sink recreates it"
      }
      if object.isImmutable {
        return "\(resource) is immutable: delete it, and the sink recreates it"
      }
      guard object.owner != name else { continue }
      return
        "\(resource) \(object.owner.map { "belongs to the sink '\($0)'" } ?? "already exists"). To let this "
        + "sink replace its data, run: kubectl -n \(namespace) annotate --overwrite \(resource) "
        + "\(LiveObject.ownerAnnotation)=\(name)"
    }
    return nil
  }

  /// Returns the reason why restarted pods would not get the data; nil if they would.
  func usageObstacle(for data: [ObjectData], in snapshot: SinkSnapshot) -> String? {
    if let missing: Int = snapshot.workloads.firstIndex(of: nil) {
      return "\(workloads[missing]) does not exist in the namespace \(namespace)"
    }
    let hint: String = ". If a program reads it in another way, set 'indirect: true' on the object"
    for case (let resource, let workload?) in zip(workloads, snapshot.workloads)
    where !isUsed(by: workload) {
      return "\(resource) does not use \(objects[0].resource)" + hint
    }
    guard !workloads.isEmpty else { return nil }
    for (object, values) in zip(objects, data) where !object.isIndirect {
      let uses: [ObjectUse] = snapshot.workloads.flatMap { $0?.inputs ?? [] }.filter {
        $0.resource == object.resource
      }
      guard !uses.isEmpty else { return "no workload of the sink uses \(object.resource)" + hint }
      let overridden: ObjectData = values.filter { name, value in
        uses.allSatisfy { $0.overrides[name]?.utf8.elementsEqual(value) == false }
      }
      if let name: String = overridden.keys.min() {
        return
          "no pod gets \(name) from \(object.resource), because the pod template sets it under 'env'"
      }
    }
    return nil
  }

  func isUsed(by workload: Workload) -> Bool {
    objects.contains { $0.isIndirect || workload.inputs.map(\.resource).contains($0.resource) }
  }

  /// Returns the reason why available pods would say nothing about a candidate; nil if they would.
  func evidenceObstacle(in snapshot: SinkSnapshot) -> String? {
    let running: [Workload] = snapshot.workloads.compactMap(\.self).filter { $0.desired > 0 }
    guard !running.isEmpty else { return "the canary has no pods" }
    let used = Set(running.flatMap(\.inputs).map(\.resource))
    return objects.first { !$0.isIndirect && !used.contains($0.resource) }.map {
      "no pod of the canary uses \($0.resource)"
    }
  }
}
