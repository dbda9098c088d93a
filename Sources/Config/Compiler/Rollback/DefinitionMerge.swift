import ConfigModel

/// Takes a change out of a file key by key, with the edits of `KeyEdit`. It serves where the lines can't be merged.
///
/// Each definition that the change has edited is restored as it was written. A later commit may have rewritten it
/// without giving its key a third value, as when an override gets the inherited value. Only the compiled keys can
/// show that, so the caller has to verify them.
struct DefinitionMerge {
  private typealias Definitions = [[ExactText]: EditableFile.Node]

  private let old: EditableFile
  private let new: EditableFile
  private let current: EditableFile
  private let currentBytes: [UInt8]
  private let wasAdded: Bool

  /// Returns nil unless all three versions are missing, or are published files that `KeyEdit` can edit.
  init?(undoing change: SourceTree.Difference, in file: SourceTree.File?, settings: Settings) throws
  {
    var versions: [EditableFile] = []
    for version in [change.old, change.new, file] {
      guard version.map({ $0.kind == .file && $0.byteCount <= CompilerLimits.fileBytes }) ?? true,
        case let bytes = try version?.bytes() ?? [],
        let parsed = try? EditableFile(
          version?.path ?? change.path, bytes: bytes, settings: settings),
        (try? parsed.checkIsPublished()) != nil, parsed.root.isMap, !parsed.isOfSOPS
      else { return nil }
      versions.append(parsed)
    }
    old = versions[0]
    new = versions[1]
    current = versions[2]
    currentBytes = try file?.bytes() ?? []
    wasAdded = change.old == nil
  }

  private var editedNames: Set<[ExactText]> {
    let (before, after): (Definitions, Definitions) = (old.definitionsByName, new.definitionsByName)
    return Set(before.keys).union(after.keys).filter { name in
      before[name].flatMap { after[name]?.value.hasContent(of: $0.value) } != true
    }
  }

  /// Returns the file's content without the change; nil if the file is to be deleted.
  ///
  /// - Parameter part: another change of the file. Only the definitions that it edits go back; nil for all.
  /// - Throws: `EditableFile.Problem` if a definition has a third value, or can't be written.
  func result(limitedTo part: DefinitionMerge? = nil) throws(EditableFile.Problem) -> [UInt8]? {
    let names: Set<[ExactText]>? = part?.editedNames
    let before: Definitions = old.definitionsByName
    let after: Definitions = new.definitionsByName
    var file: EditableFile = current
    // Removals come first, since a map may have replaced a single value.
    for added in new.definitions where before[new.identity(of: added.path)] == nil {
      let name: [ExactText] = new.identity(of: added.path)
      guard names?.contains(name) != false,
        let own: EditableFile.Node = file.definitionsByName[name]
      else { continue }
      file = try file.removing(own.path)
    }
    for earlier in old.definitions {
      let name: [ExactText] = old.identity(of: earlier.path)
      guard after[name]?.value.hasContent(of: earlier.value) != true, names?.contains(name) != false
      else { continue }
      let own: EditableFile.Node? = file.definitionsByName[name]
      guard own?.value.hasContent(of: earlier.value) != true else { continue }
      if let own, after[name]?.value.hasContent(of: own.value) != true,
        !own.value.hasReference, !earlier.value.hasReference,
        !own.value.isEquivalent(to: earlier.value)
      {
        throw EditableFile.Problem("\(own.place.fileAndLine) has a third value")
      }
      let path: [String] =
        current.format == .properties ? file.path(adding: earlier.path) : earlier.path
      file = try file.setting(own?.path ?? path, to: earlier.value, writtenAsIn: old)
    }
    return wasAdded && file.isBlank ? nil : file.bytes(encodedLike: currentBytes)
  }
}

extension EditableFile {
  /// The values that are no maps with members, in the order of the file. A list is one value.
  fileprivate var definitions: [Node] {
    func definitions(in map: ConfigValue, at path: [String]) -> [Node] {
      map.members.flatMap { member in
        member.value.members.isEmpty
          ? [(path + [member.key], member.keySpan, member.value)]
          : definitions(in: member.value, at: path + [member.key])
      }
    }
    return definitions(in: root, at: [])
  }

  fileprivate var definitionsByName: [[ExactText]: Node] {
    Dictionary(definitions.map { (identity(of: $0.path), $0) }) { $1 }
  }

  fileprivate func identity(of path: [String]) -> [ExactText] {
    name(of: path).map { ExactText($0) }
  }

  /// Returns the file with a value of another version. A secret is only ever copied as text, so it needs no key.
  fileprivate func setting(
    _ keys: [String], to value: ConfigValue, writtenAsIn source: EditableFile
  )
    throws(Problem) -> EditableFile
  {
    let standIn: ConfigValue =
      value.hasSecret ? ConfigValue(.string("secret"), at: value.span) : value
    let plain: EditableFile = try setting(keys, toPlain: standIn)
    let spelling = String(decoding: source.text.bytes[source.range(of: value)], as: UTF8.self)
    if let place: ConfigValue = plain.definitionsByName[identity(of: keys)]?.value,
      let copy: EditableFile = try? plain.with(
        content: Self.applying([(plain.range(of: place), spelling)], to: plain.text.bytes)),
      copy.definitionsByName[identity(of: keys)]?.value.hasContent(of: value) == true,
      copy.scalars(besides: [keys]) == plain.scalars(besides: [keys])
    {
      return copy
    }
    guard !value.hasSecret else {
      throw Problem("can't copy the secret at \(value.span.fileAndLine)")
    }
    return plain
  }
}
