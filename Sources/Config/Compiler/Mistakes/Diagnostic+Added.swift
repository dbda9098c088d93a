import ConfigModel

/// The part of a diagnostic that stays the same when other edits move it.
private struct Identity: Hashable {
  let code: DiagnosticCode
  let message: String
  let fingerprint: String?
  var key: ConfigPath?
  var file: String?

  init(of diagnostic: Diagnostic) {
    code = diagnostic.code
    message = diagnostic.message
    fingerprint = diagnostic.mistake?.fingerprint
    key = diagnostic.key
    file = diagnostic.span.file
  }
}

extension [Diagnostic] {
  /// Returns the diagnostics about a tree that an earlier tree doesn't have, in their order.
  ///
  /// - Parameter mayMove: returns true if one that has left the first file is the same as one in the second.
  func added(
    in tree: SourceTree, since known: [Diagnostic], in old: SourceTree,
    mayMove: (String, String) -> Bool = { _, _ in true }
  ) -> [Diagnostic] {
    guard !known.isEmpty else { return self }
    guard self != known else { return [] }
    func inAnyFile(_ diagnostic: Diagnostic) -> Identity? {
      var identity = Identity(of: diagnostic)
      identity.file = nil
      return identity
    }
    func afterRename(_ diagnostic: Diagnostic) -> Identity? {
      guard [tree, old].contains(where: { $0.file(at: diagnostic.span.file) == nil }) else {
        return nil
      }
      var identity: Identity? = inAnyFile(diagnostic)
      identity?.key = nil
      return identity
    }
    var open: [Diagnostic] = self
    var unmatched: [Diagnostic] = known
    var lines = (new: Lines(of: tree), old: Lines(of: old))
    // The exact match comes first, so that only a diagnostic which has left its place can excuse one elsewhere.
    for identity in [Identity.init, inAnyFile, afterRename] as [(Diagnostic) -> Identity?] {
      let earlier: [Identity?: [Int]] = Dictionary(grouping: unmatched.indices) {
        identity(unmatched[$0])
      }
      var matched = (new: Set<Int>(), old: Set<Int>())
      for (name, alike) in Dictionary(grouping: open.indices, by: { identity(open[$0]) }) {
        guard name != nil, let before: [Int] = earlier[name] else { continue }
        let origins = Set(before.map { unmatched[$0].span.file })
        let equal: [Int] = alike.filter { index in
          let file: String = open[index].span.file
          return origins.contains(file) || origins.contains { mayMove($0, file) }
        }
        var order: [Int] = equal
        if equal.count > before.count {
          // Among equal diagnostics, the new ones are those on new lines.
          let texts = Set(before.map { lines.old.text(at: unmatched[$0].span) })
          let isOld = Set(equal.filter { texts.contains(lines.new.text(at: open[$0].span)) })
          order = equal.filter(isOld.contains) + equal.filter { !isOld.contains($0) }
        }
        matched.new.formUnion(order.prefix(before.count))
        matched.old.formUnion(before.prefix(equal.count))
      }
      open = open.indices.filter { !matched.new.contains($0) }.map { open[$0] }
      unmatched = unmatched.indices.filter { !matched.old.contains($0) }.map { unmatched[$0] }
    }
    return open
  }
}

/// The lines of a tree's files, each of which is read once.
private struct Lines {
  private let tree: SourceTree
  private var files: [String: [ArraySlice<UInt8>]] = [:]

  init(of tree: SourceTree) { self.tree = tree }

  /// Returns nil if the file can't be read. The order of the diagnostics then decides.
  mutating func text(at span: SourceSpan) -> ArraySlice<UInt8>? {
    let lines: [ArraySlice<UInt8>] =
      files[span.file]
      ?? (try? tree.file(at: span.file)?.bytes())?.split(
        separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) ?? []
    files[span.file] = lines
    return lines.dropFirst(span.start.line - 1).first
  }
}
