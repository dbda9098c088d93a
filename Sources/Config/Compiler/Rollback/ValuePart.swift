package import ConfigModel

/// A value without its positions in files. A secret is the list of its ciphertexts.
package enum ValuePart: Hashable {
  case text([UInt8])
  case scalar([UInt8])
  case list([ValuePart])
  case map([[UInt8]: ValuePart])

  package init(_ item: KeySpace.Item) {
    var ignored: [Diagnostic] = []
    let parsed: ConfigValue? =
      item.form == .json ? JSONParser.parse(SourceText(file: "", bytes: item.value), &ignored) : nil
    self =
      (item.secret?.value ?? parsed).map { ValuePart($0) }
      ?? (item.form == .null ? .scalar([]) : .text(item.value))
  }

  init(_ value: ConfigValue) {
    switch value.content {
    case .string(let text): self = .text(Array(text.utf8))
    case .secret(let secret): self = .list(secret.parts.map { .scalar(Array($0.written.utf8)) })
    case .sequence(let items): self = .list(items.map { ValuePart($0) })
    case .map(let members):
      self = .map(Dictionary(members.map { (Array($0.key.utf8), ValuePart($0.value)) }) { $1 })
    case .null, .boolean, .number: self = .scalar(value.canonicalJSON(nulls: .kept))
    }
  }

  /// Returns nil for a conflict.
  static func merge(
    base: ValuePart?, ours: ValuePart?, theirs: ValuePart?, by unit: ThreeWayMerge.Granularity
  )
    -> ValuePart?
  {
    if let part: ValuePart? = ThreeWayMerge.trivial(base: base, ours: ours, theirs: theirs) {
      return part
    }
    switch (base, ours, theirs) {
    case (.text(let base), .text(let ours), .text(let theirs)):
      return ThreeWayMerge.text(base: base, ours: ours, theirs: theirs, by: unit).map(
        ValuePart.text)
    case (.list(let base), .list(let ours), .list(let theirs)):
      return ThreeWayMerge.merge(base: base, ours: ours, theirs: theirs) { base, ours, theirs in
        guard base.count == ours.count, base.count == theirs.count else { return nil }
        let items: [ValuePart] = base.indices.compactMap {
          merge(base: base[$0], ours: ours[$0], theirs: theirs[$0], by: unit)
        }
        return items.count == base.count ? items : nil
      }.map(ValuePart.list)
    case (.map(let base), .map(var ours), .map(let theirs)):
      for name in Set(base.keys).union(theirs.keys) {
        let plain: ValuePart?? = ThreeWayMerge.trivial(
          base: base[name], ours: ours[name], theirs: theirs[name])
        ours[name] = merge(base: base[name], ours: ours[name], theirs: theirs[name], by: unit)
        if case .none = plain, ours[name] == nil { return nil }
      }
      return .map(ours)
    default: return nil
    }
  }
}

extension ValuePart {
  /// Takes the change from `before` to `after` out of a stored document, list or file.
  ///
  /// - Returns: nil if a later change has edited the same field, item or line.
  package static func undo(from before: [UInt8], to after: [UInt8], in current: [UInt8]) -> [UInt8]?
  {
    let versions: [[UInt8]] = [after, current, before]
    let parts: [ValuePart] = versions.map {
      ValuePart(KeySpace.Item(value: $0, origin: SourceSpan(file: ""), form: .json))
    }
    guard parts.map(\.json) == versions else {
      let isBinary: Bool = versions.contains { $0.contains(0) }
      return isBinary
        ? nil : ThreeWayMerge.text(base: after, ours: current, theirs: before, by: .lines)
    }
    return merge(base: parts[0], ours: parts[1], theirs: parts[2], by: .lines)?.json
  }

  var json: [UInt8] {
    func join(_ pieces: [[UInt8]], between open: String, and close: String) -> [UInt8] {
      Array(open.utf8) + Array(pieces.joined(separator: ",".utf8)) + Array(close.utf8)
    }
    switch self {
    case .scalar(let bytes): return bytes
    case .text(let bytes):
      return ConfigValue(.string(String(decoding: bytes, as: UTF8.self)), at: SourceSpan(file: ""))
        .canonicalJSON(nulls: .kept)
    case .list(let items): return join(items.map(\.json), between: "[", and: "]")
    case .map(let members):
      let pairs: [[UInt8]] = members.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map {
        ValuePart.text($0.key).json + Array(":".utf8) + $0.value.json
      }
      return join(pairs, between: "{", and: "}")
    }
  }
}

extension KeySpace {
  package func part(at key: ConfigPath) -> ValuePart? { self[key].map { ValuePart($0) } }

  /// Returns the keys without some changes. A value that conflicts with its change stays as it is.
  package func undoing(_ changes: [KeySpaceDiff.Change]) -> KeySpace {
    guard !changes.isEmpty else { return self }
    return KeySpace(items: items.applying(changes.map { (key: $0.key, value: item(without: $0)) }))
  }

  private func item(without change: KeySpaceDiff.Change) -> Item? {
    if self[change.key].hasValue(of: change.new) { return change.old }
    guard var item: Item = self[change.key], let old: Item = change.old, let new: Item = change.new,
      [item, old, new].allSatisfy({ $0.secret == nil })
    else { return self[change.key] }
    item.value = ValuePart.undo(from: old.value, to: new.value, in: item.value) ?? item.value
    return item
  }
}
