/// A pod's spec, or any part of it. It keeps the fields that the sink doesn't know, since they may change, too.
enum PodSpec: Decodable, Sendable {
  case scalar(String)
  case list([PodSpec])
  case fields([String: PodSpec])

  init(from decoder: any Decoder) throws {
    let value: any SingleValueDecodingContainer = try decoder.singleValueContainer()
    if let text = try? value.decode(String.self) {
      self = .scalar(text)
    } else if let fields = try? value.decode([String: PodSpec].self) {
      self = .fields(fields)
    } else if let items = try? value.decode([PodSpec].self) {
      self = .list(items)
    } else if let flag = try? value.decode(Bool.self) {
      self = .scalar("\(flag)")
    } else {
      self = .scalar(value.decodeNil() ? "" : "\(try value.decode(Double.self))")
    }
  }

  var canonicalText: String {
    switch self {
    case .scalar(let text): "\(text.utf8.count):\(text)"
    case .list(let items): "[" + items.map(\.canonicalText).joined() + "]"
    case .fields(let fields):
      "{" + fields.map { "\($0)=\($1.canonicalText)" }.sorted().joined() + "}"
    }
  }

  /// The references to ConfigMaps and Secrets.
  var uses: [ObjectUse] {
    guard case .fields(let fields) = self else { return items.flatMap(\.uses) }
    return fields.sorted { $0.key < $1.key }.flatMap {
      (field: String, value: PodSpec) -> [ObjectUse] in
      switch field {
      case "configMap", "configMapRef", "configMapKeyRef": [value.use(of: .configMap)]
      case "secret", "secretRef", "secretKeyRef": [value.use(of: .secret)]
      case "imagePullSecrets": value.items.map { $0.use(of: .secret) }
      case "envFrom":
        value.items.flatMap { source in
          source.uses.map {
            ObjectUse(
              resource: $0.resource, overrides: variables(under: source["prefix"]?.text ?? ""))
          }
        }
      default: value.uses
      }
    }
  }

  /// Returns a container's variables that replace those of an `envFrom`, without that entry's prefix.
  private func variables(under prefix: String) -> [String: String] {
    var found: [String: String] = [:]
    for variable in self["env"]?.items ?? [] {
      let value: String = variable["value"]?.text ?? ""
      guard let name: String = variable["name"]?.text, name.hasPrefix(prefix),
        !value.contains("$(\(name))")
      else { continue }
      found[String(name.dropFirst(prefix.count))] = value
    }
    return found
  }

  private func use(of kind: Resource.Kind) -> ObjectUse {
    ObjectUse(
      resource: Resource(kind: kind, name: (self["name"] ?? self["secretName"])?.text ?? ""))
  }

  private subscript(name: String) -> PodSpec? {
    if case .fields(let fields) = self { fields[name] } else { nil }
  }
  private var items: [PodSpec] { if case .list(let items) = self { items } else { [] } }
  private var text: String? { if case .scalar(let text) = self { text } else { nil } }
}
