import ConfigModel

/// The merge of Spring's property sources, in which a dotted name and a nested one are the same property.
enum SpringProperties {
  typealias Property = PropertyNames.Property

  /// Returns the properties of a document, in its order.
  static func all(in value: ConfigValue, prefix: String = "") -> [Property] {
    value.members.flatMap { member -> [Property] in
      let name: String =
        prefix + (prefix.isEmpty || member.key.hasPrefix("[") ? "" : ".") + member.key
      return member.value.isMap
        ? all(in: member.value, prefix: name)
        : [Property(key: name, keySpan: member.keySpan, value: member.value)]
    }
  }

  static func merge(
    _ layers: [ConfigValue], slips: inout [Diagnostic], _ errors: inout [Diagnostic]
  ) -> ConfigValue {
    var merged: [Property] = []
    var found = LineDiagnostics()
    var result = ConfigValue(.map([]), at: layers[0].span)
    for layer in layers {
      var seen: Set<ExactText> = []
      let own: [Property] = all(in: layer).reversed().filter {
        !SpringProfiles.isCondition($0) && seen.insert(ExactText($0.key)).inserted
      }.reversed()
      let replaced = Set(own.map { identity(of: $0.key) })
      merged.removeAll { replaced.contains(identity(of: $0.key)) }
      slips += OverrideSlips.find(in: nested(own, at: layer.span, &found), over: result) {
        identity(of: $0) == identity(of: $1)
      }
      merged += own
      result = nested(merged, at: layer.span, &found)
    }
    errors += found.all
    return result
  }

  /// Returns the name by which a property replaces those of lower layers. Spring ignores case and dashes,
  /// and takes all items of a list from one layer.
  static func identity(of name: String) -> [UInt8] {
    let bytes: [UInt8] = Array(name.utf8)
    let index: Int? = bytes.indices.dropLast().first {
      bytes[$0] == UInt8(ascii: "[") && bytes[$0 + 1].isDigit
    }
    let whole: ArraySlice<UInt8> = bytes.prefix(index ?? bytes.count)
    let relaxed: ArraySlice<UInt8> = whole.prefix { $0 != UInt8(ascii: "[") }
    return relaxed.filter { !"-_".utf8.contains($0) }.map { $0.isLetter ? $0 | 0x20 : $0 }
      + whole.dropFirst(relaxed.count)
  }

  /// A null is an empty string, unless it is only the heading of other properties.
  private static func nested(
    _ properties: [Property], at span: SourceSpan, _ found: inout LineDiagnostics
  ) -> ConfigValue {
    var headings: Set<Substring> = []
    for name in properties.contains(where: \.value.isNull) ? properties.map(\.key) : [] {
      headings.formUnion(name.indices.filter { name[$0] == "." }.map { name[..<$0] })
    }
    let valued: [Property] = properties.compactMap { property in
      guard property.value.isNull else { return property }
      var empty: Property = property
      empty.value.content = .string("")
      return headings.contains(property.key[...]) ? nil : empty
    }
    return PropertyNames.nested(valued, at: span, &found)
  }
}
