import ConfigModel
import Jsonnet

/// The mistakes in scalars that replace live values. The merge of layers reports those that replace inherited ones.
struct ReplacedValues {
  private let values: GivenValues
  private let files: [SourceTree.Difference]
  private let cache: CompileCache
  private var texts: [String: SourceText] = [:]

  init(among files: [SourceTree.Difference], in values: GivenValues, cache: CompileCache) {
    self.values = values
    self.files = files
    self.cache = cache
  }

  /// - Complexity: O(*m*) in the bytes of the changed values. Files are read only for a value that changes its type.
  mutating func mistakes() -> [Diagnostic] {
    let changed = Set(files.map(\.path))
    var found: [Diagnostic] = []
    for field in suspects() where found.count < CompilerLimits.diagnosticsPerFile {
      // Only the definition shows the quotes. One that was there already is no mistake of this change.
      guard let step = values.after.definition(of: field), var written = step.value,
        changed.contains(step.span.file),
        let old = values.old.keySpace.value(at: field),
        !values.before.explain(field).steps.contains(where: {
          $0.span.file == step.span.file && $0.value?.hasContent(of: written) == true
        })
      else { continue }
      if written.hasReference, case .string = written.content {
        found += [mistake(inReference: written, at: step.span, to: field, over: old)].compactMap(
          \.self)
        continue
      }
      // The documents of a numbered file are a list.
      if written.isMap, case .sequence = values.new.keySpace.value(at: field)?.content {
        written.content = .sequence(written.members.map(\.value))
      }
      let isSpring = values.new.settings.springDocument(of: field) != nil
      for replacement in Replacement.all(in: written, namedAt: step.span, over: old)
      where !(isSpring && replacement.isSpringList) {
        found += [replacement.mistake(spelled: spelling(of: replacement.new))].compactMap(\.self)
      }
    }
    return found.uniqueByPlace()
  }

  /// Returns the fields whose published values have a replacement, and those that a blank value may have deleted.
  private func suspects() -> [ConfigPath] {
    let (old, new) = (values.old.keySpace, values.new.keySpace)
    let fields = values.changes.filter { $0.mayChangeType(in: old) }.flatMap { change in
      change.outermostList.map { [$0] }
        ?? (change.old == nil
          ? [change.key]
          : KeySpace.fields(
            at: change.key, from: change.old?.structured, to: change.new?.structured))
    }
    var blankNames: Set<String>?
    return fields.uniqued(by: \.self).flatMap { field -> [ConfigPath] in
      if let value = new.value(at: field) {
        guard let earlier = old.value(at: field) else { return [] }
        return Replacement.all(in: value, namedAt: value.span, over: earlier).isEmpty ? [] : [field]
      }
      let names = blankNames ?? self.blankNames()
      blankNames = names
      return names.isEmpty
        ? []
        : sequence(first: field, next: \.parent).filter {
          $0.names(below: $0.top).last.map(names.contains) == true
        }
    }
    .uniqued(by: \.self)
  }

  /// Returns the names without a value in the changed files.
  private func blankNames() -> Set<String> {
    func names(in members: [ConfigValue.Member]) -> [String] {
      members.flatMap { $0.value.isImplicitNull ? [$0.key] : names(in: $0.value.members) }
    }
    let compiler = UnitCompiler(values.new.tree, values.new.settings, cache, by: JsonnetDeadline())
    return Set(
      files.compactMap(\.new).flatMap(compiler.writtenValues).flatMap { names(in: $0.members) })
  }

  /// A reference is compared by the value that it resolves to.
  private func mistake(
    inReference written: ConfigValue, at keySpan: SourceSpan, to field: ConfigPath,
    over old: ConfigValue
  )
    -> Diagnostic?
  {
    guard written.isUnquotedYAML, var resolved = values.new.keySpace.value(at: field),
      let text = resolved.scalarText
    else { return nil }
    resolved.span = written.span
    resolved.span.end.column = written.span.start.column + text.unicodeScalars.count
    var found = Replacement.all(in: resolved, namedAt: keySpan, over: old).first?.mistake()
    found?.span = written.span
    found?.hint = "check the reference, or quote it if the new type is intended"
    // The digits of a number are checked where they are written.
    return found?.code == .valueType ? found : nil
  }

  /// Returns a number or a Boolean as its file has it; nil for an alias, or if the file can't be read.
  private mutating func spelling(of value: ConfigValue) -> String? {
    let path = value.span.file
    var unread: [Diagnostic] = []
    if texts[path] == nil,
      let bytes = values.new.tree.file(at: path).flatMap({ FileParser.load($0, &unread) })
    {
      texts[path] = SourceText.decode(bytes, file: path, &unread)
    }
    // An anchor or a tag precedes the value.
    let word = texts[path]?.slice(value.span).split(whereSeparator: \.isWhitespace).last
    return word.flatMap { $0.hasPrefix("*") ? nil : String($0) }
  }
}

extension KeySpaceDiff.Change {
  /// Returns false for most changes, which keep a string or add a key, and so need no parsing.
  fileprivate func mayChangeType(in live: KeySpace) -> Bool {
    guard let old else { return outermostList != nil || live.hasKeys(at: key) }
    return old.form != .text || new?.form != .text
  }

  /// The list whose items have the key, under `lists: indexed`. Items can shift, so it is compared as a whole.
  fileprivate var outermostList: ConfigPath? {
    guard let levels = (new ?? old)?.listLevels, levels != 0 else { return nil }
    return Array(sequence(first: key, next: \.parent)).dropFirst(
      UInt64.bitWidth - levels.leadingZeroBitCount
    ).first
  }
}

extension UnitCompiler {
  /// Returns the documents of a structured file; none for a raw, a computed or an unpublished one.
  func writtenValues(of entry: SourceTree.File) -> [ConfigValue] {
    // The compilation has reported these.
    var known: [Diagnostic] = []
    guard let file = published(entry, &known), file.encoding != .raw, !file.isJsonnet else {
      return []
    }
    return switch parse(file).content {
    case .value(let value): [value]
    case .documents(let members): members.map(\.value)
    case .raw, .nothing: []
    }
  }
}
