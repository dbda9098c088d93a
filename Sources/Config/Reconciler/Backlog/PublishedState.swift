import Compiler
import RecordModel

/// The keys and type marks that consumers get from one commit.
struct PublishedState: Sendable {
  var keys: KeySpace
  var prefix: ConfigPath
  var delegated: DelegatedPrefixes
  var publishesTypes: Bool
  var access: AccessPolicy?
  /// True if `owners` names accounts, so that the next commits are judged by their pull requests.
  var hasAccounts: Bool = false
  /// The values of the secrets that an aborted commit has changed, while it holds later ones.
  var plaintexts: [ConfigPath: Plaintext] = [:]

  init(_ keys: KeySpace, _ settings: Settings) {
    self.keys = keys
    prefix = settings.prefix
    delegated = settings.delegated
    publishesTypes = settings.publishesTypes
    access = settings.access
    hasAccounts = !settings.accounts.isEmpty
  }

  /// Approximates the state from the store's keys, if its commit can't be compiled. Secrets and
  /// ambiguous types count as changed by every commit, so the error is on the side of staging.
  init(guessedFrom actual: ActualState) {
    let origin: SourceSpan = SourceSpan(file: Settings.fileName)
    keys = KeySpace(
      actual.items.filter { actual.isOwned($0.value) }.map { path, item in
        let form: KeySpace.Item.Form = TypeMark.guess(for: item.value) == .string ? .text : .json
        return (path, KeySpace.Item(value: item.value, origin: origin, form: form))
      })
    prefix = actual.headRecord?.path ?? .root
    delegated = actual.delegated
    publishesTypes = true
    access = actual.access
  }

  /// Returns a key's value, with its secrets if they have been opened.
  func part(at path: ConfigPath) -> ValuePart? {
    guard let item: KeySpace.Item = keys[path], let opened: Plaintext = plaintexts[path] else {
      return keys.part(at: path)
    }
    return ValuePart(KeySpace.Item(value: opened.exposed, origin: item.origin, form: item.form))
  }

  /// Returns the published type mark of a key or folder.
  func mark(of subject: MarkSubject) -> TypeMark? { publishesTypes ? keys.mark(of: subject) : nil }

  /// Returns true if consumers get the same value and type from both states.
  func agrees(with other: PublishedState, on subject: MarkSubject) -> Bool {
    if case .key(let path) = subject {
      guard keys[path].hasValue(of: other.keys[path]) else { return false }
      if publishesTypes == other.publishesTypes { return true }
    }
    return mark(of: subject) == other.mark(of: subject)
  }

  /// Returns the keys and folder marks that differ from an earlier state, sorted.
  ///
  /// - Complexity: as `SortedMap.differences`, unless `types` or `prefix` has changed.
  func changes(since old: PublishedState) -> [MarkSubject] {
    var subjects: Set<MarkSubject> = keys.markSubjects(changedSince: old.keys, under: prefix)
    if publishesTypes != old.publishesTypes || prefix != old.prefix {
      subjects.formUnion(keys.marks(under: prefix).keys)
      subjects.formUnion(old.keys.marks(under: old.prefix).keys)
    }
    return subjects.filter { !agrees(with: old, on: $0) }.map { ($0.liveKey, $0) }
      .filter { !delegated.contains(key: $0.0) && !old.delegated.contains(key: $0.0) }
      .sorted { $0.0.lexicographicallyPrecedes($1.0) }.map(\.1)
  }

  /// Returns true if there are keys in a folder.
  func hasKeys(in folder: ConfigPath) -> Bool {
    keys[folder] != nil
      || keys.items.first(from: folder.appending(escaped: ""))?.key.isInside(folder) == true
  }

  /// Returns true if both states have the same keys, values and types in a folder.
  func agrees(with other: PublishedState, in folder: ConfigPath) -> Bool {
    !changes(since: other).contains {
      $0.key == folder || $0.liveKey.starts(with: folder.inside.utf8)
    }
  }
}

extension MarkSubject {
  /// Nil for a folder.
  var key: ConfigPath? { if case .key(let path) = self { path } else { nil } }

  /// The bytes of the key, or of the folder with its final slash.
  var liveKey: [UInt8] {
    switch self {
    case .key(let path): Array(path.text.utf8)
    case .folder(let path): Array(path.inside.utf8)
    }
  }
}

extension ConfigPath {
  /// Creates the path of a folder from its text with a final slash. The empty string is `bareRoot`.
  init(folder text: String) { self = ConfigPath(key: text).folder }
}

extension RolloutSettings {
  /// Returns the staged folder that contains a key or folder; nil if there is none.
  func stagedFolder(of subject: MarkSubject) -> ConfigPath? {
    stagedFolder(of: subject.liveKey).map(ConfigPath.init(folder:))
  }
}
