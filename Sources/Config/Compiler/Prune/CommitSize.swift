import ConfigModel
import Jsonnet

/// The check that a commit fits into one transaction of the store.
enum CommitSize {
  /// Maximum number of keys that a commit can change: the operations of a transaction, without two
  /// for the source's own records.
  static let changes = 100_000 - 2
  static let bytes = 64 << 20
  /// Bytes that each change takes besides its key and value, and bytes reserved for the source's
  /// records.
  private static let changeOverhead = 24
  private static let recordBytes = 64 << 10

  /// Returns whether the keys are too many, or too large, to be written at once.
  ///
  /// - Parameter bound: bytes that the keys and values don't exceed together, if that is known.
  /// - Complexity: O(*n*) in keys, unless their number or `bound` decides.
  static func isExceeded(by keySpace: KeySpace, atMost bound: Int? = nil) -> Bool {
    guard keySpace.count <= changes else { return true }
    if let bound, bound + keySpace.count * changeOverhead + recordBytes <= bytes { return false }
    var size = Size()
    for (path, item) in keySpace.items { size.add(path, item.value.count) }
    return size.isTooMuch
  }

  /// Returns an error if the commit changes too much. A working tree without changes is judged like
  /// the commit that it is based on.
  static func findings(
    _ keySpace: KeySpace, of tree: SourceTree, after last: CommitHistory.Last,
    _ history: CommitHistory,
    _ cache: CompileCache
  ) -> [Diagnostic] {
    var size = Size(of: keySpace, after: history.baseline == .empty ? .nothing : last)
    if size.changes == 0, history.authors == nil, isExceeded(by: keySpace) {
      size = Size(
        of: keySpace,
        after: history.last(before: tree, from: 2, looksBack: true, cache, by: JsonnetDeadline()))
    }
    guard size.isTooMuch else { return [] }
    let text =
      size.changes > changes
      ? "\(size.changes) keys, which exceeds the limit of \(changes) per commit"
      : "\(size.bytes >> 20) MiB of keys and values, which exceeds the limit of "
        + "\(bytes >> 20) MiB per commit"
    return [
      Diagnostic(
        .limitCommit, at: SourceSpan(file: Settings.fileName), "this commit changes \(text)",
        hint: "split it into several commits; on the first sync, use '--history full' to apply "
          + "them one at a time"
      )
    ]
  }

  private struct Size {
    var changes = 0
    var bytes = CommitSize.recordBytes

    init() {}

    /// Counts what a commit changes. If the state before is unknown, counts nothing.
    init(of keySpace: KeySpace, after last: CommitHistory.Last) {
      let before: KeySpace
      switch last {
      case .nothing: before = .empty
      case .known(let published): before = published.keySpace
      case .unknown: return
      }
      keySpace.items.differences(from: before.items) { path, old, new in
        if !old.hasValue(of: new) { add(path, new?.value.count ?? 0) }
      }
    }

    mutating func add(_ path: ConfigPath, _ valueBytes: Int) {
      changes += 1
      bytes += path.text.utf8.count + valueBytes + CommitSize.changeOverhead
    }

    var isTooMuch: Bool { changes > CommitSize.changes || bytes > CommitSize.bytes }
  }
}
