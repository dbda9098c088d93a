import ConfigModel

/// The change of one key, divided into the fields, list items and lines that it edits.
///
/// It answers whether a later value still has the change, for holds, aborts, rejections and rollbacks alike. An edit
/// of another field, item or line does not affect the answer.
package struct ValueEdit {
  package enum Status: Sendable {
    case present
    case undone
    /// The part has a third value, or can't be found.
    case conflicting
  }

  private let old: ValuePart?
  private let new: ValuePart?

  package init(from old: ValuePart?, to new: ValuePart?) {
    self.old = old
    self.new = new
  }

  package init(_ change: KeySpaceDiff.Change) {
    self.init(from: change.old.map { ValuePart($0) }, to: change.new.map { ValuePart($0) })
  }

  /// Returns the status of each edited part. Their number and order depend only on the edit.
  package func statuses(in later: ValuePart?) -> [Status] {
    guard old != new else { return [] }
    let exact: Status? = later == new ? .present : later == old ? .undone : nil
    guard let shape: Container = Container(new) ?? Container(old) else {
      return [exact ?? .conflicting]
    }
    let before: Container? = shape.viewing(old)
    let after: Container? = shape.viewing(new)
    let current: Container? = shape.viewing(later)
    let parts: [Status] = Container.statuses(
      from: before ?? shape.emptied, to: after ?? shape.emptied, in: current ?? shape.emptied)
    guard !parts.isEmpty else { return [exact ?? .conflicting] }
    return parts.map { status in
      // An empty container only stood in for a value of another kind, so agreeing with it proves nothing.
      let isAssumed: Bool =
        current == nil || before == nil && status == .undone || after == nil && status == .present
      return exact ?? (isAssumed ? .conflicting : status)
    }
  }

  /// Returns true if a value has the old content in all edited parts.
  package func isUndone(in value: ValuePart?) -> Bool {
    statuses(in: value).allSatisfy { $0 == .undone }
  }

  /// Returns true if `current` has a part of the edit that `desired` lacks.
  package func separates(_ current: ValuePart?, from desired: ValuePart?) -> Bool {
    zip(statuses(in: current), statuses(in: desired)).contains { $0 == .present && $1 != .present }
  }

  /// Returns true if another edit of the same key changes a part that this one changes, or may do so.
  package func overlaps(_ other: ValueEdit) -> Bool {
    let after: [Status] = statuses(in: other.new)
    return statuses(in: other.old) != after || after.contains(.conflicting)
  }

  /// Returns a value without this edit. If the two conflict, the value stays as it is.
  func undone(in value: ValuePart?) -> ValuePart? {
    value == new ? old : ValuePart.merge(base: new, ours: value, theirs: old, by: .lines) ?? value
  }
}

/// A value whose parts can be edited independently.
private enum Container {
  case fields([[UInt8]: ValuePart])
  case items([ValuePart])
  case lines([[UInt8]])

  init?(_ value: ValuePart?) {
    switch value?.parsingJSON {
    case .map(let members): self = .fields(members)
    case .list(let items): self = .items(items)
    case .text(let bytes): self = .lines(LineEdit.lines(of: bytes))
    case .scalar, nil: return nil
    }
  }

  var emptied: Container {
    switch self {
    case .fields: .fields([:])
    case .items: .items([])
    case .lines: .lines([])
    }
  }

  /// Returns a value as a container of the same kind; nil if it is none.
  func viewing(_ value: ValuePart?) -> Container? {
    if case .lines = self, case .text(let bytes) = value {
      return .lines(LineEdit.lines(of: bytes))
    }
    switch (self, Container(value)) {
    case (.fields, .fields(let members)): return .fields(members)
    case (.items, .items(let items)): return .items(items)
    default: return nil
    }
  }

  static func statuses(from old: Container, to new: Container, in later: Container) -> [ValueEdit
    .Status]
  {
    switch (old, new, later) {
    case (.fields(let old), .fields(let new), .fields(let later)):
      Set(old.keys).union(new.keys).sorted { $0.lexicographicallyPrecedes($1) }.flatMap {
        ValueEdit(from: old[$0], to: new[$0]).statuses(in: later[$0])
      }
    case (.items(let old), .items(let new), .items(let later)):
      ListEdit(from: old, to: new).statuses(in: later)
    case (.lines(let old), .lines(let new), .lines(let later)):
      LineEdit(old: old, new: new).statuses(in: later)
    default: preconditionFailure("all versions are viewed as one kind")
    }
  }
}

extension ValuePart {
  /// The value without the distinctions in which a change could hide: the types of scalars, and indentation.
  package var normalized: ValuePart {
    switch parsingJSON {
    case .scalar(let bytes): .text(bytes)
    case .text(let bytes):
      .text(Array(LineEdit.lines(of: bytes).map(LineEdit.trimmed).joined(separator: "\n".utf8)))
    case .list(let items): .list(items.map(\.normalized))
    case .map(let members): .map(members.mapValues(\.normalized))
    }
  }

  /// A raw file with a JSON object is compared by its fields, since it may be a single line.
  fileprivate var parsingJSON: ValuePart {
    guard case .text(let bytes) = self, bytes.first == UInt8(ascii: "{") else { return self }
    return ValuePart(KeySpace.Item(value: bytes, origin: SourceSpan(file: ""), form: .json))
  }
}
