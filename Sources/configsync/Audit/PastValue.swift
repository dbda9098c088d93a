import Checkout
import Compiler
import ConfigModel
import Foundation
import GitSource
import Reconciler
import RecordModel
import Records

extension PastValue {
  var redactable: Redactor.Value? { bytes.map(Redactor.Value.init(stored:)) }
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

  /// The whole value as text, or in Base64 if it is binary.
  var wholeText: String {
    guard let value else { return "(compacted)" }
    return String(validating: value.bytes, as: UTF8.self)
      ?? "(base64) " + Data(value.bytes).base64EncodedString()
  }

  func encode(to encoder: any Encoder) throws {
    guard let value else { return try ["compacted": true].encode(to: encoder) }
    try PrintedValue(value).encode(to: encoder)
  }
}

extension RepositoryOptions {
  /// Takes compacted values from the repository that `--repo` names, or that the current directory is in.
  func compiler(of records: RecordReader) -> HistoryReader.Compile {
    let cache = CompileCache()
    var repository: GitRepository?
    return { files, source in
      // The current directory need not be a repository.
      repository =
        try repository ?? (repo == "." ? try? openNearest() : openNearest())
      guard let repository else { return nil }
      // The filter of that time counts, so that the history of keys survives a split.
      var record: CommitRecord? = try await records.commit(files.commit, of: source)?.record
      if record == nil { record = try await records.headRecord(of: source) }
      let history = FileHistory(
        of: GitConfigSource(repository), cache: cache.publishing(only: record?.scope.only ?? .all))
      // The repository may lack the commit.
      return try? await history.keys(of: files)
    }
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
