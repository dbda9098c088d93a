package import ConfigModel
import JSONSchema
import Jsonnet

/// A first schema for existing documents. It has their names and types, and none of their values.
package struct SchemaInference {
  package enum Failure: Error {
    case malformedPattern(String)
    case invalid(Compilation)
    case noMatch
  }

  private struct Shape {
    var types: Set<String> = []
    var properties: [ExactText: Shape] = [:]
    /// Empty until a list has an item; then one element.
    var items: [Shape] = []

    /// True once a value is more than an empty default, which says nothing about the type.
    var isKnown: Bool = false

    mutating func add(_ value: ConfigValue, textFiles: Set<String>) {
      let isText: Bool = textFiles.contains(value.span.file)
      let isBlank: Bool =
        value.content == .string("") && (isText || value.span.start == value.span.end)
      isKnown = isKnown || !(value.isNull || isBlank)
      switch (isText && value.scalarText?.losesZero == false ? value.typedText ?? value : value)
        .content
      {
      case .null: types.insert("null")
      case .boolean: types.insert("boolean")
      case .number: types.insert("number")
      case .string: types.insert("string")
      case .secret(let secret):
        types.insert(secret.type == .integer ? "number" : secret.type.rawValue)
      case .sequence(let elements):
        types.insert("array")
        if items.isEmpty, !elements.isEmpty { items = [Shape()] }
        for element in elements { items[0].add(element, textFiles: textFiles) }
      case .map(let members):
        types.insert("object")
        for member in members {
          properties[ExactText(member.key), default: Shape()].add(
            member.value, textFiles: textFiles)
        }
      }
    }
  }

  /// The fields of Kubernetes that take a number or a string, such as `1` and `500m`.
  private static let quantities: Set<String> = [
    "cpu", "memory", "storage", "ephemeral-storage", "maxSurge", "maxUnavailable", "minAvailable",
    "targetPort",
  ]
  /// A hidden file, so that it is not published.
  private static let path: String = ".inferred.schema.json"

  package private(set) var text: String = ""
  package let documentCount: Int
  /// The paths that have several types.
  package private(set) var conflicts: [(path: String, types: [String])] = []
  private let isClosed: Bool

  /// Infers the schema that a rule under `files` with this pattern could have, and verifies it.
  package init(matching pattern: String, in tree: SourceTree, isClosed: Bool) throws(Failure) {
    let glob: Glob
    do { glob = try Glob(pattern) } catch { throw .malformedPattern(error.description) }
    let documents: [Document] = try Self.documents(matching: glob, in: tree, schema: "{}")
    guard !documents.isEmpty else { throw .noMatch }
    documentCount = documents.count
    self.isClosed = isClosed
    var shape = Shape()
    for document in documents {
      if let value: ConfigValue = document.value { shape.add(value, textFiles: document.textFiles) }
    }
    text = render(shape, at: "", indent: "") + "\n"
    _ = try Self.documents(matching: glob, in: tree, schema: text)
  }

  /// Returns the pattern that an argument stands for: a file of the working tree, a name that files have in any
  /// directory, or else the argument itself.
  ///
  /// - Parameter file: the argument's path from the source's directory, if it is a file there.
  package static func pattern(for argument: String, file: String?, in tree: SourceTree) -> String {
    let root: String = (readSettings(tree) ?? Settings()).path(ofName: "")
    let names: [String] = tree.files.map(\.path).filter { $0.hasPrefix(root) }.map {
      String($0.dropFirst(root.count))
    }
    guard !names.contains(argument) else { return argument }
    if let file, tree.file(at: file) != nil, file.hasPrefix(root) {
      return String(file.dropFirst(root.count))
    }
    let bases = Set(names.compactMap { $0.split(separator: "/").last.map(String.init) })
    if bases.contains(argument) { return "**/" + argument }
    let similar: Set<String> = bases.filter { ConfigPath.stem(of: $0) == argument }
    return similar.first.map { "**/" + (similar.count == 1 ? $0 : argument + ".*") } ?? argument
  }

  private static func documents(matching glob: Glob, in tree: SourceTree, schema: String)
    throws(Failure) -> [Document]
  {
    let file = SourceTree.File(path: path, byteCount: schema.utf8.count) { Array(schema.utf8) }
    // A shell has already created the file that the output is redirected to.
    let outputs: [(path: String, file: SourceTree.File?)] = tree.files.filter {
      $0.byteCount == 0 && $0.path.hasSuffix(".json")
    }.map { empty in
      (empty.path, SourceTree.File(path: empty.path, byteCount: 2) { Array("{}".utf8) })
    }
    let place = SourceSpan(file: Settings.fileName)
    var compiler = TreeCompiler(
      tree: tree.applying(outputs).applying([(path, file)]), cache: CompileCache(),
      deadline: JsonnetDeadline())
    compiler.trialRule = Settings.FileRule(
      match: glob, schema: NamedSchema(path, from: place.file, at: place), place: place)
    let compilation: Compilation = compiler.compile()
    guard compilation.keySpace != nil else { throw .invalid(compilation) }
    return compiler.trialDocuments.filter { $0.value != nil }
  }

  private mutating func render(_ shape: Shape, at path: String, indent: String) -> String {
    guard shape.isKnown else { return "{}" }
    let isQuantity: Bool =
      Self.quantities.contains(ConfigPath(escaped: path).lastSegment)
      && !shape.types.isDisjoint(with: ["number", "string"])
    let names: [String] = shape.types.union(isQuantity ? ["number", "string"] : []).sorted()
    let types: String = names.map(Quoting.double).joined(separator: ", ")
    let inner: String = indent + "  "
    if names.count > 1, !isQuantity { conflicts.append((path.isEmpty ? "/" : path, names)) }
    var fields: [String] =
      indent.isEmpty ? [#""$schema": "https://json-schema.org/draft/2020-12/schema""#] : []
    fields.append("\"type\": " + (names.count > 1 ? "[\(types)]" : types))
    if let item: Shape = shape.items.first {
      fields.append("\"items\": " + render(item, at: path + "/*", indent: inner))
    }
    if !shape.properties.isEmpty {
      let properties: [String] = shape.properties.sorted { $0.key < $1.key }.map { name, property in
        Quoting.double(name.description) + ": "
          + render(property, at: "\(path)/\(name)", indent: inner + "  ")
      }
      if isClosed { fields.append("\"additionalProperties\": false") }
      fields.append("\"properties\": " + Self.object(properties, indent: inner))
    }
    return fields.count == 1 ? "{\(fields[0])}" : Self.object(fields, indent: indent)
  }

  private static func object(_ fields: [String], indent: String) -> String {
    "{\n" + fields.map { indent + "  " + $0 }.joined(separator: ",\n") + "\n\(indent)}"
  }
}
