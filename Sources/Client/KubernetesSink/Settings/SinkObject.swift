import ConfigSyncClient
import RecordModel
import Sidecar

/// The values of a ConfigMap or a Secret, by data key.
typealias ObjectData = [String: [UInt8]]

/// A ConfigMap or a Secret, and the keys that its data comes from.
struct SinkObject: Sendable {
  enum Content: Sendable {
    /// A data key for each environment variable.
    case environment(RenderOutput)
    /// A data key for each output, named by its path.
    case files([RenderOutput])
  }

  static let keyRule: String =
    "at most 253 letters, digits, '-', '_' and '.', not beginning with '..'"

  var resource: Resource
  var content: Content
  /// True if no pod template needs to refer to the object, as when a program reads it through the API.
  var isIndirect: Bool = false
  /// Nil to keep the type of an existing Secret.
  var secretType: String?

  var outputs: [RenderOutput] {
    switch content {
    case .environment(let output): [output]
    case .files(let outputs): outputs
    }
  }

  static func isDataKey(_ name: String) -> Bool {
    name != "." && !name.hasPrefix("..") && (1...253).contains(name.utf8.count)
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-._".contains($0)) }
  }

  /// Returns the type with which to write the data; nil for a ConfigMap.
  func secretType(for data: ObjectData, previous: String?) -> String? {
    guard resource.kind == .secret else { return nil }
    return secretType ?? previous
      ?? (data[".dockerconfigjson"] == nil ? "Opaque" : "kubernetes.io/dockerconfigjson")
  }

  /// Renders the object's data.
  ///
  /// - Throws: `ConfigRejection` if Kubernetes would refuse it, or a secret would reach a ConfigMap.
  func data(for keys: ConfigKeys) throws -> ObjectData {
    for output in outputs { try check(output, against: keys) }
    var data: ObjectData = [:]
    switch content {
    case .environment(let output):
      data = try Variables(output.selection(from: keys).merged(), naming: output.naming)
        .environment()
    case .files(let outputs):
      for output in outputs { data[output.path] = try output.bytes(of: keys) }
    }
    let size: Int = data.values.reduce(0) { $0 + $1.count }
    guard size <= SinkLimits.objectBytes else {
      throw ConfigRejection(
        "the data has \(size) bytes, but Kubernetes allows \(SinkLimits.objectBytes)")
    }
    guard data.count <= SinkLimits.objectKeys else {
      throw ConfigRejection(
        "the data has \(data.count) keys, but the limit is \(SinkLimits.objectKeys)")
    }
    if let name: String = data.keys.filter({ !Self.isDataKey($0) }).min() {
      throw ConfigRejection("a data key must have \(Self.keyRule), unlike '\(name)'")
    }
    return data
  }

  private func check(_ output: RenderOutput, against keys: ConfigKeys) throws {
    var lenient: RenderOutput = output
    lenient.allowsEmpty = true
    for (prefix, layer) in zip(output.prefixes, try lenient.selection(from: keys).all) {
      // A store that has lost its data has no keys at all, and must not empty an object.
      guard layer.count > 0 || output.allowsEmpty && keys.all.contains(where: { $0.count > 0 })
      else {
        throw ConfigRejection("the store has no key at \(prefix)")
      }
      let secret: String? =
        layer.own?.isSecret == true
        ? layer.ownKey : layer.sorted.first(where: \.entry.isSecret).map { layer.prefix + $0.name }
      if let secret, resource.kind == .configMap {
        throw ConfigRejection("it is a secret, so its object must be a 'secret'", key: secret)
      }
    }
  }
}

extension Sink {
  /// Renders all objects from one revision.
  func render(_ keys: ConfigKeys) -> Result<[ObjectData], ConfigRejection> {
    var rendered: [ObjectData] = []
    for object in objects {
      do {
        rendered.append(try object.data(for: keys))
      } catch {
        var rejection = ConfigRejection(error, about: keys)
        rejection.problem += " (in \(object.resource))"
        return .failure(rejection)
      }
    }
    return .success(rendered)
  }
}
