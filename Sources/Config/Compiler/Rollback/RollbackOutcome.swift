import ConfigModel

/// The keys that must be live after a change is undone: each key that it changed has its earlier
/// value. Any other key is as it is now, unless a later change has made it depend on one of those.
struct RollbackOutcome {
  let before: KeySpace
  let after: KeySpace
  let current: KeySpace
  /// The files in which both the undone and a later change edited the same lines.
  let contestedFiles: Set<String>
  /// True if the files have changed since the undone change.
  let hasLaterChanges: Bool

  /// Returns the keys for which `result` is wrong, sorted.
  func deviations(of result: KeySpace) -> [ConfigPath] {
    let changes: [KeySpaceDiff.Change] =
      KeySpaceDiff(from: before, to: after).changes
      + KeySpaceDiff(from: current, to: result).changes
    return Set(changes.map(\.key)).sorted().filter { !isRight(result[$0], for: $0) }
  }

  private func isRight(_ item: KeySpace.Item?, for key: ConfigPath) -> Bool {
    if before[key].hasValue(of: after[key]) {
      // A reference or a new environment follows, as after `git revert`. A merge within lines needs confirmation.
      return item.hasValue(of: current[key]) || hasLaterChanges && contestedFiles.isEmpty
    }
    if current[key].hasValue(of: after[key]) || current[key].hasValue(of: before[key]) {
      return item.hasValue(of: before[key])
    }
    // The key has changed again since. That is no conflict if it has parts, and another one changed.
    let versions: [KeySpace.Item] = [after[key], current[key], before[key], item].compactMap { $0 }
    guard versions.count == 4, versions.allSatisfy({ $0.form == item?.form }) else { return false }
    let parts: [ValuePart] = versions.map { ValuePart($0) }
    // If one line of a value was edited in two separate places, it is assembled from references.
    let isContested: Bool = contestedFiles.contains(versions[1].origin.file)
    return parts[3]
      == ValuePart.merge(
        base: parts[0], ours: parts[1], theirs: parts[2], by: isContested ? .lines : .words)
  }
}
