import Foundation
import RecordModel

/// The body of a PATCH request.
struct Patch: Sendable {
  enum Kind: String, Sendable {
    case apply = "application/apply-patch+yaml"
    case merge = "application/merge-patch+json"
  }

  let kind: Kind
  let body: String

  /// Returns a server-side apply of an object's data.
  ///
  /// - Parameter resourceVersion: the version that was read; nil for a new object.
  static func apply(
    _ data: ObjectData, to resource: Resource, annotations: [String: String],
    resourceVersion: String?, secretType: String? = nil
  ) -> Patch {
    var plain: [String: String?] = [:]
    var encoded: [String: String?] = [:]
    for (key, bytes) in data {
      if resource.kind == .configMap, !bytes.contains(0),
        let text = String(validating: bytes, as: UTF8.self)
      {
        plain[key] = Quoting.double(text)
      } else {
        encoded[key] = "\"\(Data(bytes).base64EncodedString())\""
      }
    }
    let metadata: String = object([
      "name": Quoting.double(resource.name),
      "annotations": object(annotations.mapValues(Quoting.double)),
      "resourceVersion": resourceVersion.map(Quoting.double),
    ])
    let isSecret: Bool = resource.kind == .secret
    return Patch(
      kind: .apply,
      body: object([
        "apiVersion": Quoting.double("v1"), "kind": Quoting.double(resource.kind.rawValue),
        "metadata": metadata, "type": secretType.map(Quoting.double),
        "data": object(isSecret ? encoded : plain),
        "binaryData": isSecret || encoded.isEmpty ? nil : object(encoded),
      ]))
  }

  /// Returns the removal of data keys. An apply leaves those that another client has written.
  static func removing(_ keys: [String], from resource: Resource, resourceVersion: String) -> Patch
  {
    let nulls: String = object(Dictionary(uniqueKeysWithValues: keys.map { ($0, "null") }))
    return Patch(
      kind: .merge,
      body: object([
        "metadata": object(["resourceVersion": Quoting.double(resourceVersion)]), "data": nulls,
        "binaryData": resource.kind == .secret ? nil : nulls,
      ]))
  }

  /// Returns the change of a pod template's annotation; a nil stamp removes it.
  static func restart(annotation: String, stamp: String?) -> Patch {
    let path: [String] = ["spec", "template", "metadata", "annotations", annotation]
    return Patch(
      kind: .merge,
      body: path.reversed().reduce(stamp.map(Quoting.double) ?? "null") { object([$1: $0]) })
  }

  /// Joins encoded members, without the nil ones. The server reads an apply as YAML, which changes or
  /// refuses some characters that `JSONEncoder` doesn't escape.
  private static func object(_ members: [String: String?]) -> String {
    let pairs: [String] = members.sorted { $0.key < $1.key }.compactMap { name, value in
      value.map { Quoting.double(name) + ": " + $0 }
    }
    return "{" + pairs.joined(separator: ", ") + "}"
  }
}
