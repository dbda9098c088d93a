import ConfigModel

/// The merge of documents, within a layer and from layer to layer.
enum LayerMerge {
  /// Returns the document of the higher layer, completed by values of the lower one.
  static func lay(_ high: Document, over low: Document, _ diagnostics: inout [Diagnostic])
    -> Document
  {
    guard case .value(var below) = low.content, case .value(var above) = high.content else {
      return high
    }
    if high.isUnwritten || low.isUnwritten { return written(of: high, low) }
    var document = high
    document.nulls = high.nulls ?? low.nulls
    document.propertyFiles.formUnion(low.propertyFiles)
    document.slips = low.slips + OverrideSlips.find(in: above, over: below)
    if !high.isJoined, !high.propertyFiles.isEmpty, !low.propertyFiles.isEmpty {
      PropertyNames.lift(from: &below, files: low.propertyFiles, into: &above, &diagnostics)
    }
    if above.removes(below, nulls: document.nulls) {
      // Schemas still check the null.
      document.isUnwritten = true
    } else if let value = lay(above, over: below, nulls: document.nulls) {
      document.content = .value(value)
    } else {
      // All values were removed: a higher layer starts anew, and only the schemas remain.
      document.content = .value(ConfigValue(.map([]), at: above.span))
      document.isUnwritten = true
    }
    document.references.merge(low.references) { own, _ in own }
    document.add(schemasOf: low)
    return document
  }

  /// Joins two files that have the same place in one layer. Reports keys that both give.
  static func join(
    _ first: Document, _ second: Document, _ diagnostics: inout [Diagnostic]
  ) -> Document {
    guard case .value(let known) = first.content, case .value(let value) = second.content else {
      return second
    }
    if first.isUnwritten || second.isUnwritten { return written(of: second, first) }
    guard first.encoding == second.encoding else {
      diagnostics.append(
        Diagnostic(
          .configInvalid, at: SourceSpan(file: second.file), key: second.path,
          "the file is encoded as \(second.encoding.rawValue), but another file for the same "
            + "key is encoded as "
            + first.encoding.rawValue,
          hint: "give both the same encoding under 'files', or rename one of them",
          related: [.init(SourceSpan(file: first.file), "the other file")]))
      return first
    }
    var document = second
    document.propertyFiles.formUnion(first.propertyFiles)
    document.content = .value(join(known, value, at: second.path, &diagnostics))
    document.references.merge(first.references) { own, _ in own }
    document.add(schemasOf: first)
    return document
  }

  /// Returns the document that has content, with the schemas of both.
  private static func written(of one: Document, _ other: Document) -> Document {
    var document = one.isUnwritten ? other : one
    document.add(schemasOf: one.isUnwritten ? one : other)
    return document
  }

  /// Returns a value of the higher layer, completed by that of the lower one. Maps are merged
  /// member by member, null removes the value below, and anything else replaces it. Each value
  /// keeps the place where it is written.
  ///
  /// - Returns: nil for a map of which everything was removed.
  static func lay(_ high: ConfigValue, over low: ConfigValue, nulls: Settings.Nulls?)
    -> ConfigValue?
  {
    guard case .map(let above) = high.content, case .map(let below) = low.content else {
      return high
    }
    var members = MemberTable(below)
    var removed: Set<Int> = []
    for member in above {
      if let place = members.position(of: member.key) {
        // A null that removes a value is dropped with it. If there is none to remove, the null
        // stays, since schemas check it.
        let isRemoval = member.value.removes(members[place].value, nulls: nulls)
        guard !isRemoval, let value = lay(member.value, over: members[place].value, nulls: nulls)
        else {
          removed.insert(place)
          continue
        }
        // The key of a merged map keeps its place: this layer adds values to the map, but does not
        // replace it.
        let isJoined = value.isMap && members[place].value.isMap && member.value.isMap
        members[place].value = value
        if !isJoined { members[place].keySpan = member.keySpan }
      } else {
        members.append(member)
      }
    }
    guard !removed.isEmpty else { return ConfigValue(.map(members.members), at: high.span) }
    let left = members.members.enumerated().filter { !removed.contains($0.offset) }.map(\.element)
    return left.isEmpty ? nil : ConfigValue(.map(left), at: high.span)
  }

  /// Joins two values of one layer. Reports each key that both give.
  ///
  /// - Parameter path: the key of the two values.
  static func join(
    _ first: ConfigValue, _ second: ConfigValue, at path: ConfigPath,
    _ diagnostics: inout [Diagnostic]
  ) -> ConfigValue {
    guard case .map(let old) = first.content, case .map(let new) = second.content else {
      if first.isNothing { return second }
      if second.isNothing { return first }
      diagnostics.append(conflict(first.span, second.span, path))
      return first
    }
    var members = MemberTable(old)
    for member in new {
      guard let place = members.position(of: member.key) else {
        members.append(member)
        continue
      }
      let (known, key) = (members[place], path.appending(member.key))
      if known.value.isMap || member.value.isMap || known.value.isNothing || member.value.isNothing
      {
        members[place].value = join(known.value, member.value, at: key, &diagnostics)
      } else {
        diagnostics.append(conflict(known.keySpan, member.keySpan, key))
      }
    }
    return ConfigValue(.map(members.members), at: first.span)
  }

  private static func conflict(
    _ first: SourceSpan, _ second: SourceSpan, _ key: ConfigPath
  ) -> Diagnostic {
    Diagnostic(
      .keyConflict, at: second, key: key, "the key '\(key)' is defined twice in the same layer",
      hint: "remove one of them", related: [.init(first, "first defined here")])
  }

}

extension ConfigValue {
  /// Returns true if the value is a null that removes something from a lower layer. A null over a null repeats it.
  fileprivate func removes(_ lower: ConfigValue, nulls: Settings.Nulls?) -> Bool {
    isNull && !(nulls == .keep ? lower.isNull : lower.isNothing)
  }
}

extension Document {
  /// Adds the schemas of a document that was merged into this one, since the whole must satisfy
  /// them.
  mutating func add(schemasOf other: Document) {
    isJoined = true
    schemas = (schemas + other.schemas).unique()
    textFiles.formUnion(other.textFiles)
  }
}
