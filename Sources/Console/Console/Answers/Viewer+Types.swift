import RecordModel
import StoreModel

extension Viewer {
  /// Returns the type that a value has in Git; nil if the value is missing or the user may not read its mark.
  func type(of key: KeyBytes, _ content: StoredItem.Content, at revision: Int64) async throws
    -> TypeMark?
  {
    guard readable.contains(TypeMark.key(for: key)), content != .absent else { return nil }
    return try await unlessCompacted { try await marks(of: [key], in: .revision(revision)) }
      .flatMap { content.type(by: $0[0]) }
  }

  /// Returns the change of each key's type that its values don't show.
  ///
  /// - Parameter keys: ascending.
  func typeChanges(
    of keys: [KeyBytes], _ pairs: [(StoredItem.Content, StoredItem.Content)], from: Int64,
    to: Difference.State
  ) async throws -> [TypeChange?] {
    let before: [TypeMark?] = try await marks(of: keys, in: .revision(from))
    let after: [TypeMark?] = try await marks(of: keys, in: to)
    return keys.indices.map { index in
      guard before[index] != after[index], readable.contains(TypeMark.key(for: keys[index])),
        let old = pairs[index].0.type(by: before[index]),
        let new = pairs[index].1.type(by: after[index]),
        old != new
      else { return nil }
      return TypeChange(old: old, new: new)
    }
  }

  private func marks(of keys: [KeyBytes], in state: Difference.State) async throws -> [TypeMark?] {
    switch state {
    case .revision(let revision):
      try await markViewer.items(of: keys.map { TypeMark.key(for: $0) }, at: revision)
        .map { $0.flatMap { TypeMark(stored: $0.value) } }
    case .proposed(let space): keys.map { space[ConfigPath(key: $0.text)]?.mark }
    case .candidate(let values): keys.map { values[$0]?.mark }
    }
  }
}

extension StoredItem.Content {
  /// Returns the type of the value; nil if it has none, or if only its secret bytes would tell.
  fileprivate func type(by mark: TypeMark?) -> TypeMark? {
    switch self {
    case .bytes(let bytes): TypeMark.type(of: bytes, mark: mark)
    case .sealed: mark
    case .absent, .compacted: nil
    }
  }
}
