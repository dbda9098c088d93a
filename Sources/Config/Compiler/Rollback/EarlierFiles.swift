package import ConfigModel
import Jsonnet

/// The files of an earlier state, as a rollback restores them: a file whose values are the same stays as it is, and
/// so do some secrets. A secret that was only encrypted again may need its new key.
package struct EarlierFiles {
  package enum KeptSecrets: Sendable {
    case all
    /// The secrets that now have one of these ciphertexts.
    case ciphertexts(Set<String>)
  }

  /// The place of a secret in the earlier file, and that of the one to keep.
  private typealias Splice = (earlier: SourceSpan, current: SourceSpan)

  package private(set) var tree: SourceTree
  private let kept: KeptSecrets

  package init(
    _ earlier: SourceTree, for current: SourceTree, keeping kept: KeptSecrets, cache: CompileCache
  ) {
    tree = earlier
    self.kept = kept
    let compilers: [UnitCompiler] = [earlier, current].map {
      UnitCompiler($0, readSettings($0) ?? Settings(), cache, by: JsonnetDeadline())
    }
    var edits: [(path: String, file: SourceTree.File?)] = []
    for change in current.changes(since: earlier) {
      guard let old: SourceTree.File = change.old, let new: SourceTree.File = change.new,
        let before = Self.content(of: old, by: compilers[0]),
        let now = Self.content(of: new, by: compilers[1])
      else { continue }
      var splices: [Splice] = []
      if matches(before.value, now.value, inSOPS: now.isSOPS, &splices),
        before.reading == now.reading
      {
        edits.append((change.path, new))
      } else if !splices.isEmpty, !before.isSOPS, !now.isSOPS,
        let text: [UInt8] = Self.text(of: old, with: splices, from: new)
      {
        edits.append(
          (change.path, SourceTree.File(path: change.path, byteCount: text.count) { text }))
      }
    }
    tree = earlier.applying(edits)
  }

  /// Returns true if two values are the same apart from the secrets to keep, which it adds to `splices`.
  private func matches(
    _ earlier: ConfigValue, _ current: ConfigValue, inSOPS: Bool, _ splices: inout [Splice]
  ) -> Bool {
    // A SOPS file can only stay or go back as a whole.
    if inSOPS, case .all = kept, earlier.hasOnlySecrets, current.hasOnlySecrets { return true }
    switch (earlier.content, current.content) {
    case (.secret(let old), .secret(let new)):
      guard old.parts.map(\.written) != new.parts.map(\.written) else { return true }
      if case .ciphertexts(let texts) = kept, !new.parts.map(\.written).allSatisfy(texts.contains) {
        return false
      }
      splices.append((earlier.span, current.span))
      return true
    case (.string, .secret), (.number, .secret):
      // The plaintext may have been sealed because it had leaked.
      guard case .all = kept, earlier.span.start.line == earlier.span.end.line else { return false }
      splices.append((earlier.span, current.span))
      return true
    case (.map(let members), .map(let others)):
      let byName: [ExactText: ConfigValue.Member] = current.membersByName
      let results: [Bool] = members.map { member in
        byName[ExactText(member.key)].map {
          matches(member.value, $0.value, inSOPS: inSOPS, &splices)
        } ?? false
      }
      return members.count == others.count && !results.contains(false)
    case (.sequence(let items), .sequence(let others)):
      // An item that differs otherwise may belong to someone else now.
      var own: [Splice] = []
      guard items.count == others.count,
        zip(items, others).allSatisfy({ matches($0, $1, inSOPS: inSOPS, &own) })
      else { return false }
      splices += own
      return true
    default: return earlier.content == current.content
    }
  }

  /// Returns nil unless a file is published, structured and valid.
  private static func content(of file: SourceTree.File, by compiler: UnitCompiler) -> (
    value: ConfigValue, isSOPS: Bool, reading: FileReading
  )? {
    var errors: [Diagnostic] = []
    guard file.kind == .file, let published: PublishedFile = compiler.published(file, &errors),
      !published.isJsonnet,
      case let parsed = compiler.parse(published), !parsed.diagnostics.hasErrors
    else { return nil }
    return switch parsed.content {
    case .value(let value): (value, parsed.isSOPS, published.reading)
    case .documents(let members):
      (
        ConfigValue(.map(members), at: SourceSpan(file: file.path)), parsed.isSOPS,
        published.reading
      )
    case .raw, .nothing: nil
    }
  }

  private static func text(
    of earlier: SourceTree.File, with splices: [Splice], from current: SourceTree.File
  ) -> [UInt8]? {
    var errors: [Diagnostic] = []
    let texts: [SourceText] = [earlier, current].compactMap { file in
      FileParser.load(file, &errors).flatMap { SourceText.decode($0, file: file.path, &errors) }
    }
    guard texts.count == 2 else { return nil }
    var bytes: [UInt8] = texts[0].bytes
    var end: Int = bytes.count
    for splice in splices.sorted(by: { $0.earlier.start > $1.earlier.start }) {
      let range: Range<Int> =
        texts[0].offset(splice.earlier.start)..<texts[0].offset(splice.earlier.end)
      // Aliases of one secret have the same place.
      guard range.upperBound <= end else { continue }
      bytes.replaceSubrange(range, with: texts[1].slice(splice.current).utf8)
      end = range.lowerBound
    }
    return bytes
  }
}

extension ConfigValue {
  fileprivate var hasOnlySecrets: Bool {
    switch content {
    case .secret, .null, .string(""): true
    case .map(let members): members.allSatisfy(\.value.hasOnlySecrets)
    case .sequence(let items): items.allSatisfy(\.hasOnlySecrets)
    case .boolean, .number, .string: false
    }
  }
}
