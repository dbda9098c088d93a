import Compiler
import ConfigModel
import Daemon
import GitSource
import Reconciler
import RecordModel

/// The value that a key had at some revision, before redaction.
enum PastValue: Hashable, Sendable {
  /// The key did not exist.
  case absent
  case stored([UInt8])
  /// The store has compacted the value, and this is the value in the commit.
  case fromGit([UInt8])
  case compacted

  static let redacted: [UInt8] = Array(Plaintext.redacted.utf8)

  /// Creates the value of a key in a commit. It stays compacted if the commit lacks the key.
  init(of key: [UInt8], in keys: KeySpace) {
    let item: KeySpace.Item? = keys[ConfigPath(key: String(decoding: key, as: UTF8.self))]
    self =
      item.map { .fromGit($0.secret != nil ? Self.redacted : $0.value) } ?? .compacted
  }

  var bytes: [UInt8]? {
    switch self {
    case .stored(let bytes), .fromGit(let bytes): bytes
    case .absent, .compacted: nil
    }
  }

  var redactable: Redactor.Value? { bytes.map(Redactor.Value.init(stored:)) }

  var isFromGit: Bool { if case .fromGit = self { true } else { false } }

}

/// A `PastValue` for output. In JSON, a compacted one is `{"compacted": true}`.
struct PrintedPastValue: Encodable {
  let value: VisibleValue?
  let isCompacted: Bool

  init(_ past: PastValue, shownAs value: VisibleValue?) {
    self.value = value
    isCompacted = past == .compacted
  }

  /// The value for an optional field of JSON output; nil if the key did not exist.
  var ifPresent: PrintedPastValue? { value == nil && !isCompacted ? nil : self }

  /// The beginning of the value, for a line of text.
  var excerpt: String {
    isCompacted ? "(compacted)" : ValueDiff.visible(ValueChange(old: nil, new: value).excerpt)
  }

  func encode(to encoder: any Encoder) throws {
    guard let value else { return try ["compacted": true].encode(to: encoder) }
    try PrintedValue(value).encode(to: encoder)
  }
}

/// The keys of commits, from the repository that `--repo` names or the current directory is in.
struct CommitValues {
  private let repository: GitRepository?
  private let cache: CompileCache = CompileCache()

  /// - Throws: `CommandFailure` if a repository was named and can't be opened.
  init(_ options: RepositoryOptions) throws {
    // The current directory need not be a repository.
    repository = options.repo == "." ? try? options.openNearest() : try options.openNearest()
  }

  /// Returns the keys of a commit; nil if the repository lacks it, or if it no longer compiles.
  func keys(of files: LiveFiles) async -> KeySpace? {
    guard let repository else { return nil }
    return try? await FileHistory(of: GitConfigSource(repository), cache: cache).keys(of: files)
  }
}

/// Says where the values of a compacted revision come from, or how to get them.
func noteOrigin(of values: [PastValue]) {
  if values.contains(where: \.isFromGit) {
    printError("configsync: compacted values were read from Git")
  } else if values.contains(.compacted) {
    printError(
      "configsync: to read compacted values from Git, pass a clone of the source with --repo")
  }
}
