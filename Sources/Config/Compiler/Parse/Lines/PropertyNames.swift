import ConfigModel

/// The mapping between the names of Java properties and nested maps.
///
/// Names nest at their dots. A key can't have both a value and keys below it, so a name that
/// extends another property's name keeps its remaining dots: `a.b` and `a.b.c.d` become `a/b` and
/// `a/b.c.d`. Joining the segments of a key with dots always gives the name back.
enum PropertyNames {
  /// A property. Its `key` is the full name.
  typealias Property = ConfigValue.Member

  /// Returns the parts between the dots of a name. A name with an empty part, such as `.level`, is
  /// one part.
  static func parts(of name: String) -> [String] {
    let parts: [Substring.UTF8View] = name.utf8.split(
      separator: UInt8(ascii: "."), maxSplits: CompilerLimits.depth,
      omittingEmptySubsequences: false)
    return parts.contains(where: \.isEmpty) ? [name] : parts.map { String(Substring($0)) }
  }

  /// Returns the properties as nested maps. The keys don't depend on the order of the properties.
  ///
  /// - Precondition: no name occurs twice.
  /// - Complexity: O(*n*) in the bytes of the names, since a name has a limited number of parts.
  static func nested(
    _ properties: [Property], at span: SourceSpan, _ diagnostics: inout LineDiagnostics
  ) -> ConfigValue {
    let names: Set<ExactText> = Set(properties.map { ExactText($0.key) })
    var map: NestedMap = NestedMap(at: span)
    for property in properties where !map.isFull && !diagnostics.isFull {
      let parts: [String] = segments(of: property.key, among: names)
      if let error = map.add(parts, property.value, at: property.keySpan) { diagnostics.add(error) }
    }
    return map.value
  }

  /// Returns the segments of a property's key.
  ///
  /// - Parameter names: the names of the other properties.
  static func segments(of name: String, among names: Set<ExactText>) -> [String] {
    let parts: [String] = parts(of: name)
    guard parts.count <= CompilerLimits.depth else { return parts }
    var prefix: String = ""
    for (index, part) in parts.dropLast().enumerated() {
      prefix += index == 0 ? part : "." + part
      guard names.contains(ExactText(prefix)) else { continue }
      return Array(parts[..<index]) + [parts[index...].joined(separator: ".")]
    }
    return parts
  }

  /// Removes the values that come from `files` from nested maps, and returns them as properties.
  static func extract(
    from value: inout ConfigValue, files: Set<String>, prefix: String = ""
  ) -> [Property] {
    guard case .map(let members) = value.content else { return [] }
    var properties: [Property] = []
    var rest: [ConfigValue.Member] = []
    for var member in members {
      if member.value.isMap {
        let inner: [Property] = extract(
          from: &member.value, files: files, prefix: prefix + member.key + ".")
        properties += inner
        if inner.isEmpty || member.value.content != .map([]) { rest.append(member) }
      } else if files.contains(member.value.span.file) {
        member.key = prefix + member.key
        properties.append(member)
      } else {
        rest.append(member)
      }
    }
    value.content = .map(rest)
    return properties
  }

  /// Moves the properties of a lower layer into the `.properties` file above it, unless that file
  /// overrides them. Otherwise `a.b` in one layer would replace `a.b.c` in the other.
  ///
  /// - Parameter files: the `.properties` files that have contributed to `low`.
  static func lift(
    from low: inout ConfigValue, files: Set<String>, into high: inout ConfigValue,
    _ diagnostics: inout [Diagnostic]
  ) {
    guard low.isMap, high.isMap else { return }
    let span: SourceSpan = high.span
    let above: [Property] = extract(from: &high, files: [span.file])
    let overridden: Set<ExactText> = Set(above.map { ExactText($0.key) })
    let below: [Property] = extract(from: &low, files: files).filter {
      !overridden.contains(ExactText($0.key))
    }
    var found: LineDiagnostics = LineDiagnostics()
    high = nested(below + above, at: span, &found)
    diagnostics += found.all
  }

  /// Returns a note for each of the first keys whose last segment keeps dots.
  ///
  /// - Parameter files: the `.properties` files with nested names that have contributed to `value`.
  static func notes(on value: ConfigValue, files: Set<String>) -> [Diagnostic] {
    guard case .map(let members) = value.content else { return [] }
    var found: [Diagnostic] = []
    for member in members where found.count < CompilerLimits.lineWarnings {
      if member.value.isMap {
        found += notes(on: member.value, files: files)
      } else if member.key.contains("."), files.contains(member.value.span.file) {
        let reason: String =
          parts(of: member.key).count == 1
          ? "the name has an empty segment" : "a prefix of the property name also has a value"
        found.append(
          Diagnostic(
            .keyDotted, .note, at: member.keySpan,
            "the key ends in '\(member.key)', with dots, because \(reason)"))
      }
    }
    return Array(found.prefix(CompilerLimits.lineWarnings))
  }
}
