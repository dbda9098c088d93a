package import ConfigModel

/// The files that differ between two trees, for recognizing reverts.
package struct TreeChange: Sendable {
  private let files: [SourceTree.Difference]

  package init(from old: SourceTree, to new: SourceTree) {
    files = new.differences(from: old).filter { !TreeChange.isSame($0.old, $0.new) }
  }

  package var isEmpty: Bool { files.isEmpty }

  /// Returns true if this change finds each file as `earlier` left it, leaves it as `earlier` found it, and
  /// touches no other file.
  package func restoresFiles(of earlier: TreeChange) -> Bool {
    matches(earlier, by: TreeChange.restores)
  }

  /// Returns true if this change touches the same files as `earlier`, and swaps the same lines back. Other lines
  /// may have changed in between, so the position of the lines is not compared.
  package func restoresLines(of earlier: TreeChange) -> Bool {
    matches(earlier) { undoing, undone in
      if TreeChange.restores(undoing, undone) { return true }
      guard let back = Hunk(of: undoing), let forth = Hunk(of: undone) else { return false }
      return back.removed == forth.added && back.added == forth.removed
    }
  }

  /// Returns true if both files are missing or have the same content. An unreadable file equals no other.
  package static func isSame(_ left: SourceTree.File?, _ right: SourceTree.File?) -> Bool {
    guard let left, let right else { return left == nil && right == nil }
    guard left.kind == right.kind else { return false }
    if let id = left.objectID, let other = right.objectID { return id == other }
    guard let old = try? left.bytes(), let new = try? right.bytes() else { return false }
    return old == new
  }

  private func matches(
    _ earlier: TreeChange, by isInverse: (SourceTree.Difference, SourceTree.Difference) -> Bool
  ) -> Bool {
    files.count == earlier.files.count
      && zip(files, earlier.files).allSatisfy {
        $0.path.utf8.elementsEqual($1.path.utf8) && isInverse($0, $1)
      }
  }

  private static func restores(_ undoing: SourceTree.Difference, _ undone: SourceTree.Difference)
    -> Bool
  {
    isSame(undoing.old, undone.new) && isSame(undoing.new, undone.old)
  }

  /// The lines of a file from its first changed line to its last.
  private struct Hunk {
    let removed: [ArraySlice<UInt8>]
    let added: [ArraySlice<UInt8>]

    /// - Returns: nil unless both versions are readable regular files.
    init?(of difference: SourceTree.Difference) {
      guard let old = Hunk.lines(of: difference.old), let new = Hunk.lines(of: difference.new)
      else { return nil }
      let head: Int = zip(old, new).prefix(while: { $0 == $1 }).count
      let tail: Int = zip(old[head...].reversed(), new[head...].reversed())
        .prefix(while: { $0 == $1 }).count
      removed = Array(old[head...].dropLast(tail))
      added = Array(new[head...].dropLast(tail))
    }

    private static func lines(of file: SourceTree.File?) -> [ArraySlice<UInt8>]? {
      guard let file, file.kind == .file, file.byteCount <= CompilerLimits.fileBytes else {
        return nil
      }
      // Without its bytes the change is not recognized as a revert, which is the safe result.
      let bytes: [UInt8]? = try? file.bytes()
      return bytes?.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    }
  }
}
