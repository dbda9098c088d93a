import RecordModel

/// The order in which to write marks that don't all fit into their commit's transaction.
///
/// Consumers see each revision in between. Most edits change no type on one side of the commit, and so can be
/// made there.
struct MarkOrder: Sendable {
  /// Edits with which the values before the commit have their right types.
  private(set) var before: [MarkEdit] = []
  /// Edits that are only right together with the commit, such as for `1` becoming `"1"`.
  private(set) var together: [MarkEdit] = []
  /// Edits without which the values after the commit have their right types.
  private(set) var after: [MarkEdit] = []

  /// - Parameter old: the keys of the store's commit; nil if they are unknown.
  init(_ edits: [MarkEdit], from old: KeySpace?, to new: KeySpace) {
    for edit in edits {
      if old?.isTyped(edit.subject, by: edit.new) == true {
        before.append(edit)
      } else if new.isTyped(edit.subject, by: edit.old) {
        after.append(edit)
      } else {
        together.append(edit)
      }
    }
  }
}

extension KeySpace {
  /// Returns true if consumers get the right type of a key or folder with this mark, or if it does not exist.
  fileprivate func isTyped(_ subject: MarkSubject, by mark: TypeMark?) -> Bool {
    switch subject {
    case .folder(let path):
      return (mark == .map) == (self.mark(of: subject) == .map) || !hasOnlyIndexes(in: path)
    case .key(let path):
      guard let item = self[path] else { return true }
      guard item.secret == nil else { return mark == item.type }
      return TypeMark.type(of: item.value, mark: mark) == item.type
    }
  }
}
