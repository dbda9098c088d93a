import ConfigModel

/// The keys that must be live after a change is undone: each key that it changed has its earlier
/// value, and every other key is as it is now.
struct RollbackOutcome {
  let before: KeySpace
  let after: KeySpace
  let current: KeySpace
  /// The files in which both the undone and a later change edited the same lines.
  let contestedFiles: Set<String>

  /// Returns the keys for which `result` is wrong, sorted.
  func deviations(of result: KeySpace) -> [ConfigPath] {
    let changes: [KeySpaceDiff.Change] =
      KeySpaceDiff(from: before, to: after).changes
      + KeySpaceDiff(from: current, to: result).changes
    return Set(changes.map(\.key)).sorted().filter { !isRight(result[$0], for: $0) }
  }

  private func isRight(_ item: KeySpace.Item?, for key: ConfigPath) -> Bool {
    if before[key].hasValue(of: after[key]) { return item.hasValue(of: current[key]) }
    if current[key].hasValue(of: after[key]) || current[key].hasValue(of: before[key]) {
      return item.hasValue(of: before[key])
    }
    // The key has changed again since. That is no conflict if it has parts, and another one changed.
    let versions: [KeySpace.Item] = [after[key], current[key], before[key], item].compactMap { $0 }
    guard versions.count == 4, versions.allSatisfy({ $0.form == item?.form }) else { return false }
    let parts: [Part] = versions.map { Part($0) }
    // If one line of a value was edited in two separate places, it is assembled from references.
    let isContested: Bool = contestedFiles.contains(versions[1].origin.file)
    return parts[3]
      == Part.merge(
        base: parts[0], ours: parts[1], theirs: parts[2], by: isContested ? .lines : .words)
  }
}

/// A value without its positions in files. A secret is the list of its ciphertexts.
private enum Part: Hashable {
  case text([UInt8])
  case scalar([UInt8])
  case list([Part])
  case map([[UInt8]: Part])

  init(_ item: KeySpace.Item) {
    var ignored: [Diagnostic] = []
    let parsed: ConfigValue? =
      item.form == .json ? JSONParser.parse(SourceText(file: "", bytes: item.value), &ignored) : nil
    self = (item.secret?.value ?? parsed).map { Part($0) } ?? .text(item.value)
  }

  private init(_ value: ConfigValue) {
    switch value.content {
    case .string(let text): self = .text(Array(text.utf8))
    case .secret(let secret): self = .list(secret.parts.map { .scalar(Array($0.written.utf8)) })
    case .sequence(let items): self = .list(items.map { Part($0) })
    case .map(let members):
      self = .map(Dictionary(members.map { (Array($0.key.utf8), Part($0.value)) }) { $1 })
    case .null, .boolean, .number: self = .scalar(value.canonicalJSON(nulls: .kept))
    }
  }

  /// Returns nil for a conflict.
  static func merge(base: Part?, ours: Part?, theirs: Part?, by unit: ThreeWayMerge.Granularity)
    -> Part?
  {
    if let part: Part? = ThreeWayMerge.trivial(base: base, ours: ours, theirs: theirs) {
      return part
    }
    switch (base, ours, theirs) {
    case (.text(let base), .text(let ours), .text(let theirs)):
      return ThreeWayMerge.text(base: base, ours: ours, theirs: theirs, by: unit).map(Part.text)
    case (.list(let base), .list(let ours), .list(let theirs)):
      return ThreeWayMerge.merge(base: base, ours: ours, theirs: theirs) { base, ours, theirs in
        guard base.count == ours.count, base.count == theirs.count else { return nil }
        let items: [Part] = base.indices.compactMap {
          merge(base: base[$0], ours: ours[$0], theirs: theirs[$0], by: unit)
        }
        return items.count == base.count ? items : nil
      }.map(Part.list)
    case (.map(let base), .map(var ours), .map(let theirs)):
      for name in Set(base.keys).union(theirs.keys) {
        let plain: Part?? = ThreeWayMerge.trivial(
          base: base[name], ours: ours[name], theirs: theirs[name])
        ours[name] = merge(base: base[name], ours: ours[name], theirs: theirs[name], by: unit)
        if case .none = plain, ours[name] == nil { return nil }
      }
      return .map(ours)
    default: return nil
    }
  }
}
