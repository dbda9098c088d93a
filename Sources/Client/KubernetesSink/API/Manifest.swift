import Crypto
import Foundation
import TextCoding

/// The fields of a ConfigMap, a Secret or a workload that the sink reads.
struct Manifest: Decodable, Sendable {
  private struct Metadata: Decodable {
    var name: String?
    var resourceVersion: String?
    var generation: Int?
    var annotations: [String: String]?
    var managedFields: [FieldOwner]?
  }

  private struct FieldOwner: Decodable {
    var manager: String?
    var time: String?
    var subresource: String?
  }

  private struct Spec: Decodable {
    var replicas: Int?
    var paused: Bool?
    var progressDeadlineSeconds: Int?
    var updateStrategy: Strategy?
    var selector: Selector?
    var template: Template
  }

  private struct Selector: Decodable {
    struct Expression: Decodable {
      var key: String
      var `operator`: String
      var values: [String]?

      var text: String {
        guard let values, !values.isEmpty else {
          return (self.operator == "Exists" ? "" : "!") + key
        }
        return "\(key) \(self.operator.lowercased()) (\(values.joined(separator: ",")))"
      }
    }

    var matchLabels: [String: String]?
    var matchExpressions: [Expression]?
  }

  private struct Strategy: Decodable {
    struct Rolling: Decodable { var partition: Int? }
    var type: String?
    var rollingUpdate: Rolling?
  }

  private struct Template: Decodable {
    var metadata: Metadata?
    var spec: PodSpec
  }

  private struct Status: Decodable {
    struct Condition: Decodable {
      var type: String
      var status: String
      var reason: String?
      var message: String?
    }

    var observedGeneration: Int?
    var replicas: Int?
    var updatedReplicas: Int?
    var availableReplicas: Int?
    var desiredNumberScheduled: Int?
    var updatedNumberScheduled: Int?
    var numberAvailable: Int?

    var conditions: [Condition]?
  }

  private var kind: String
  private var type: String?
  private var metadata: Metadata
  private var data: [String: String?]?
  private var binaryData: [String: String?]?
  private var immutable: Bool?
  private var spec: Spec?
  private var status: Status?

  var object: LiveObject {
    func decoded(_ base64: String?) -> [UInt8] {
      Array(Data(base64Encoded: base64 ?? "") ?? Data())
    }
    let isSecret: Bool = kind == Resource.Kind.secret.rawValue
    let values: ObjectData = (data ?? [:]).mapValues {
      isSecret ? decoded($0) : Array(($0 ?? "").utf8)
    }
    return LiveObject(
      data: values.merging((binaryData ?? [:]).mapValues(decoded)) { $1 },
      owner: metadata.annotations?[LiveObject.ownerAnnotation],
      stamp: metadata.annotations?[LiveObject.stampAnnotation],
      memo: SinkMemo(annotations: metadata.annotations ?? [:]),
      resourceVersion: metadata.resourceVersion ?? "", isImmutable: immutable == true,
      secretType: type,
      otherWriter: otherWriter)
  }

  func workload(annotation: String) -> Workload {
    let isOverdue: Bool =
      status?.conditions?.contains { $0.reason == "ProgressDeadlineExceeded" } == true
    var workload = Workload(stamp: spec?.template.metadata?.annotations?[annotation])
    workload.generation = metadata.generation ?? 1
    workload.isObserved = status?.observedGeneration ?? 0 >= workload.generation
    workload.desired = spec?.replicas ?? status?.desiredNumberScheduled ?? 0
    workload.total = status?.replicas ?? status?.desiredNumberScheduled ?? 0
    workload.updated = status?.updatedReplicas ?? status?.updatedNumberScheduled ?? 0
    workload.available = status?.availableReplicas ?? status?.numberAvailable ?? 0
    workload.exceededDeadline = isOverdue ? spec?.progressDeadlineSeconds.map { .seconds($0) } : nil
    workload.partition = spec?.updateStrategy?.rollingUpdate?.partition ?? 0
    workload.template = digest(ignoring: [annotation, "kubectl.kubernetes.io/restartedAt"])
    workload.hold = hold
    workload.condition = [
      ("ReplicaFailure", "True"), ("Progressing", "False"), ("Available", "False"),
    ].lazy.compactMap { type, state in
      status?.conditions?.first { $0.type == type && $0.status == state }
    }.first.map { "\($0.reason ?? $0.type): \($0.message ?? "")" }
    workload.inputs = spec?.template.spec.uses ?? []
    workload.otherWriter = otherWriter
    return workload
  }

  /// A workload's selector in the syntax of `labelSelector`.
  var podSelector: String {
    let labels: [String] = spec?.selector?.matchLabels?.map { "\($0)=\($1)" } ?? []
    return (labels.sorted() + (spec?.selector?.matchExpressions?.map(\.text) ?? [])).joined(
      separator: ",")
  }

  /// Other annotations count, because charts put the checksums of their own ConfigMaps there.
  private func digest(ignoring ignored: Set<String>) -> String {
    let annotations: [String] = (spec?.template.metadata?.annotations ?? [:]).filter {
      !ignored.contains($0.key)
    }.map { "\($0)=\($1)" }
    let parts: [String] =
      [kind, metadata.name ?? "", spec?.template.spec.canonicalText ?? ""] + annotations.sorted()
    return SHA256.hash(data: Array(parts.joined(separator: "\n").utf8)).prefix(4).hexadecimal
  }

  private var hold: String? {
    if spec?.paused == true { return "is paused" }
    return spec?.updateStrategy?.type == "OnDelete"
      ? "has the update strategy OnDelete, so you must delete its pods" : nil
  }

  private var otherWriter: String? {
    metadata.managedFields?.filter {
      $0.manager != KubernetesClient.fieldManager && $0.subresource == nil
    }
    .max { $0.time ?? "" < $1.time ?? "" }?.manager
  }
}
