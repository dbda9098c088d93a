import RecordModel

/// The keys of several prefixes.
extension ConfigKeys {
  /// The keys of each prefix, in the order of the settings.
  package var all: [ConfigKeys] {
    var first: ConfigKeys = self
    first.others = []
    return [first]
      + others.map { other in
        var other: ConfigKeys = other
        other.isBesideSecrets = isBesideSecrets
        return other
      }
  }

  /// The name of the key `own`.
  package var ownKey: String { String(decoding: prefix.utf8.dropLast(), as: UTF8.self) }

  /// Number of the keys of the first prefix.
  package var count: Int { entries.count + (own == nil ? 0 : 1) }

  /// Returns the keys of all prefixes as those of the first. A key or an indexed list replaces that of an earlier
  /// prefix, even if it is omitted. With several prefixes, a key `own` is named by its last segment.
  package func merged() -> ConfigKeys {
    guard !others.isEmpty else { return self }
    var result: ConfigKeys = ConfigKeys(prefix: prefix, revision: revision)
    result.cluster = cluster
    result.isBesideSecrets = hasSecrets
    result.lacksMarks = all.contains(where: \.lacksMarks)
    for layer in all {
      let lists: Set<ExactText> = layer.indexedLists
      if !lists.isEmpty {
        result.entries = result.entries.filter { lists.isDisjoint(with: $0.key.folders) }
        result.maps = result.maps.filter { lists.isDisjoint(with: $0.folders + [$0]) }
      }
      result.entries.merge(layer.entries) { $1 }
      result.maps.formUnion(layer.maps)
      for name in layer.omitted { result.entries[name] = nil }
      if layer.own != nil || layer.omitted.contains(ExactText("")),
        let name: ExactText = ExactText(layer.ownKey).segments.last
      {
        result.entries[name] = layer.own
      }
    }
    return result
  }

  /// Returns true if both have the same values and types, at whichever revision.
  package func hasValues(of other: ConfigKeys) -> Bool {
    func areAlike(_ one: Entry?, _ another: Entry?) -> Bool {
      one?.bytes == another?.bytes && one?.isSecret == another?.isSecret
        && (one?.mark == another?.mark || one?.type == another?.type)
    }
    return entries.count == other.entries.count && maps == other.maps && areAlike(own, other.own)
      && entries.allSatisfy { areAlike($0.value, other.entries[$0.key]) }
      && others.elementsEqual(other.others) { $0.hasValues(of: $1) }
  }

  /// Returns true if `chosen` is one of the keys of the first prefix, or a folder above one.
  func hasKey(in chosen: String) -> Bool {
    (own != nil && ConfigKeys.name(ownKey, below: "", isIn: chosen))
      || entries.keys.contains { ConfigKeys.name("\($0)", below: prefix, isIn: chosen) }
  }

  private var indexedLists: Set<ExactText> {
    var children: [ExactText: Set<String>] = [:]
    for name in omitted.union(entries.keys) {
      for (folder, child) in zip(name.folders, name.segments.dropFirst()) {
        children[folder, default: []].insert(child.description)
      }
    }
    return Set(children.filter { TypeMark.areIndexes($0.value) }.keys).subtracting(maps)
  }
}

extension ExactText {
  /// The parts of a name between its slashes.
  var segments: [ExactText] {
    description.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
      .map { ExactText(String(decoding: $0, as: UTF8.self)) }
  }

  /// The names of the folders above a name, the outermost first.
  fileprivate var folders: [ExactText] {
    let bytes: [UInt8] = bytes
    return bytes.indices.filter { bytes[$0] == UInt8(ascii: "/") }
      .map { ExactText(String(decoding: bytes[..<$0], as: UTF8.self)) }
  }
}
