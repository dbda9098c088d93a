public import ConfigModel
import Jsonnet

/// The check that no secret turns into plaintext between two key spaces.
///
/// Values are compared by their paths in any spelling, also inside documents.
/// Items of a list can shift, so they share one path,
/// and a list is reported only if it loses a secret and gains a new plaintext value in the same field.
public struct Declassification {
  /// The trailer with which a commit declassifies secrets on purpose.
  public static let trailer: String = Waiver.plaintext.trailer
  /// Name suffixes that mark the encrypted or decrypted copy of a file, and that a rename often changes.
  private static let copySuffixes: [String] = [".enc", ".encrypted", ".sops", ".dec", ".decrypted"]

  /// The names that lead to a value; nil stands for any item of a list.
  typealias Path = [ExactText?]

  private struct Field {
    var lostSecrets: Int = 0
    var oldPlaintexts: Set<[UInt8]> = []
  }

  private var fields: [Path: Field] = [:]
  /// The changes that publish plaintext in place of a secret, sorted by key.
  public private(set) var changes: [KeySpaceDiff.Change] = []

  /// Returns true if the trailers of a commit message allow it to declassify secrets.
  public static func isAllowed(by trailers: [CommitFacts.Trailer]) -> Bool {
    PruneStage.isSet(trailer, in: trailers)
  }

  /// - Complexity: O(*n*) in the bytes of the changed values if a secret is among them; otherwise in their number.
  public init(in diff: KeySpaceDiff) {
    guard diff.changes.contains(where: { $0.old?.secret != nil }) else { return }
    let new: [[(path: Path, plaintext: [UInt8]?)]] = diff.changes.map {
      Declassification.scalars(of: $0.new, at: $0.key)
    }
    for (change, after) in zip(diff.changes, new) {
      for (path, plaintext) in Declassification.scalars(of: change.old, at: change.key) {
        if let plaintext {
          fields[path, default: Field()].oldPlaintexts.insert(plaintext)
        } else {
          fields[path, default: Field()].lostSecrets += 1
        }
      }
      for (path, plaintext) in after where plaintext == nil {
        fields[path, default: Field()].lostSecrets -= 1
      }
    }
    changes = zip(diff.changes, new).filter { $1.contains(where: isExposed) }.map(\.0)
  }

  private func isExposed(_ scalar: (path: Path, plaintext: [UInt8]?)) -> Bool {
    guard let plaintext = scalar.plaintext, !plaintext.isEmpty, let field = fields[scalar.path]
    else { return false }
    return field.lostSecrets > 0 && !field.oldPlaintexts.contains(plaintext)
  }

  /// An error for each changed key. None of them quotes a value.
  public var errors: [Diagnostic] {
    changes.prefix(CompilerLimits.diagnosticsPerFile).compactMap { change in
      change.new.map { Self.error(about: change.key, at: $0.origin) }
    }
  }

  static func error(about key: ConfigPath, at origin: SourceSpan) -> Diagnostic {
    Diagnostic(
      .secretDeclassified, at: origin, key: key, "'\(key)' had a secret, which is now plaintext",
      hint: "encrypt it again, and rotate it if it was pushed. To declassify it on purpose, "
        + "commit with the trailer '\(trailer): true'")
  }

  /// Returns the scalars of a key's value. A secret has no plaintext.
  private static func scalars(of item: KeySpace.Item?, at key: ConfigPath) -> [(
    path: Path, plaintext: [UInt8]?
  )] {
    guard let item else { return [] }
    let names: [String] = ConfigPath.segments(of: key.text)
    let path: Path = names.enumerated().flatMap { (index, name) -> Path in
      let isListItem: Bool = (item.listLevels >> (names.count - 1 - index)) & 1 == 1
      return isListItem ? [nil] : comparable(ConfigPath.unescape(name) ?? name)
    }
    var value: ConfigValue? = item.secret?.value
    if value == nil, item.form == .json {
      var ignored: [Diagnostic] = []
      value = JSONParser.parse(SourceText(file: "", bytes: item.value), &ignored)
    }
    guard let value else { return [(path, item.value)] }
    return scalars(of: value, at: path)
  }

  private static func scalars(of value: ConfigValue, at path: Path) -> [(
    path: Path, plaintext: [UInt8]?
  )] {
    switch value.content {
    case .null: []
    case .secret: [(path, nil)]
    case .string, .number, .boolean: [(path, value.published(as: .text))]
    case .sequence(let items): items.flatMap { scalars(of: $0, at: path + [nil]) }
    case .map(let members):
      members.flatMap { scalars(of: $0.value, at: path + comparable($0.key)) }
    }
  }

  /// Returns the path for a name, which may have dots and indices, as in `users[0].password`.
  static func comparable(_ name: String) -> Path {
    name.split(separator: ".").enumerated().filter { $0 == 0 || !copySuffixes.contains("." + $1) }
      .flatMap { $1.split(separator: "[") }.map { part in
        guard part.last == "]" else { return PropertyName.identity(of: String(part)) }
        return Int(part.dropLast()) == nil
          ? PropertyName.identity(of: String(part.dropLast())) : nil
      }
  }
}

extension CommitHistory {
  /// Returns the diagnostics for secrets of the live commit that are plaintext in `keySpace`, and
  /// for its properties that have another spelling.
  ///
  /// A working tree without changes is warned of those that the latest commit has declassified without a waiver.
  func declassifications(
    in keySpace: KeySpace, of tree: SourceTree, after published: Published, _ cache: CompileCache
  ) -> [Diagnostic] {
    let diff: KeySpaceDiff = KeySpaceDiff(from: published.keySpace, to: keySpace)
    guard diff.changes.isEmpty, authors == nil, let latest = try? facts(1),
      !Declassification.isAllowed(by: latest.trailers), hasChangedSecretFile(in: tree),
      case .known(let earlier) = last(
        before: tree, from: 2, looksBack: true, cache, by: JsonnetDeadline())
    else {
      return Declassification(in: diff).errors
        + published.settings.renamedProperties(in: diff)
    }
    return Declassification(in: KeySpaceDiff(from: earlier.keySpace, to: keySpace)).errors.map {
      var warning: Diagnostic = $0
      warning.severity = .warning
      warning.message += " since the latest commit"
      return warning
    }
  }

  /// Returns true if a file with secrets differs between the commit before the latest one and `new`.
  private func hasChangedSecretFile(in new: SourceTree) -> Bool {
    // The result only decides on a warning, so unreadable history counts as no change.
    guard let old = try? tree(2) else { return false }
    return new.differences(from: old).contains { $0.old?.secretMarks ?? 0 > 0 }
  }
}

extension [Diagnostic] {
  /// Removes the diagnostics that could quote a value which another one reports as an exposed secret.
  var withoutQuotedSecrets: [Diagnostic] {
    let exposed: [Diagnostic] = filter { $0.code.isExposedSecret && $0.severity == .error }
    guard !exposed.isEmpty else { return self }
    let lines: [String: Set<Int>] = exposed.reduce(into: [:]) {
      $0[$1.span.file, default: []].insert($1.span.start.line)
    }
    return filter { diagnostic in
      if diagnostic.code.isExposedSecret || [.ownerDenied, .ownerReview].contains(diagnostic.code) {
        return true
      }
      // A policy can put any value into its message, and a schema's error can quote a reference's copy.
      return ![.policyViolation, .policyInvalid].contains(diagnostic.code)
        && !diagnostic.code.rawValue.hasPrefix("schema.")
        && lines[diagnostic.span.file]?.contains(diagnostic.span.start.line) != true
    }
  }
}

extension KeySpaceDiff {
  /// The differences in the other direction.
  public var reversed: KeySpaceDiff {
    var diff: KeySpaceDiff = self
    diff.changes = changes.map { change in
      let kind: Change.Kind = change.old == nil ? .removed : change.new == nil ? .added : .changed
      return Change(key: change.key, kind: kind, old: change.new, new: change.old)
    }
    return diff
  }
}
