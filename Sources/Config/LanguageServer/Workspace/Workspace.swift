import Checkout
import Compiler
import ConfigModel
import Foundation
import GitSource

/// The open documents, and the sources that they belong to.
final class Workspace {
  /// The most documents that can be open, and the most bytes that they can have together.
  static let (maximumDocuments, maximumBytes): (Int, Int) = (1_000, 256 << 20)
  /// The most sources that stay loaded without an open document.
  static let idleSources: Int = 8
  /// The most failures that are remembered as shown. Beyond that, the oldest is shown again if it recurs.
  private static let rememberedFailures: Int = 100

  /// The sources, the one that was opened last at the end.
  private(set) var sources: [EditedSource] = []
  private var documentsByURI: [String: OpenDocument] = [:]
  private var revisions: Int = 0
  /// The reasons why sources can't be served, oldest first.
  private var failures: [(message: String, isShown: Bool)] = []

  /// The documents, sorted by URI. Of several names for one file, the one that was edited last counts.
  var documents: [OpenDocument] {
    documentsByURI.values.sorted { $0.revision > $1.revision }.uniqued(by: {
      ExactText($0.realPath)
    }).sorted { $0.uri < $1.uri }
  }

  func open(_ item: OpenParameters.Item) throws(ResponseError) {
    revisions += 1
    guard var document = OpenDocument(uri: item.uri, version: item.version, revision: revisions)
    else { return }
    documentsByURI[item.uri] = nil
    // A file that is refused here is still checked as it is saved.
    discoverSource(of: document)
    try Self.replace(nil, in: &document, with: item.text)
    try keep(document)
  }

  /// - Throws: if the changes can't be read or kept. The document then counts as closed, since later ranges wouldn't fit it.
  func change(_ uri: String, by read: () throws(ResponseError) -> ChangeParameters)
    throws(ResponseError)
  {
    guard var document: OpenDocument = documentsByURI.removeValue(forKey: uri) else { return }
    let parameters: ChangeParameters
    do { parameters = try read() } catch {
      throw ResponseError(
        error.code, "\(uri) is checked only as it is saved, until you reopen it: \(error.message)")
    }
    for change in parameters.contentChanges {
      try Self.replace(change.range, in: &document, with: change.text)
    }
    revisions += 1
    (document.version, document.revision) = (parameters.textDocument.version, revisions)
    try keep(document)
  }

  private static func replace(
    _ range: TextRange?, in document: inout OpenDocument, with text: String
  ) throws(ResponseError) {
    guard document.text.replace(range, with: text) else {
      throw ResponseError(
        .requestFailed,
        "\(document.uri) is checked only as it is saved, because it exceeds the limit of \(CompilerLimits.fileBytes) bytes"
      )
    }
  }

  private func keep(_ document: OpenDocument) throws(ResponseError) {
    guard documentsByURI.count < Self.maximumDocuments,
      documentsByURI.values.reduce(document.text.storedBytes, { $0 + $1.text.storedBytes })
        <= Self.maximumBytes
    else {
      throw ResponseError(
        .requestFailed,
        "\(document.uri) is checked only as it is saved, because the open files exceed \(Self.maximumDocuments) or \(Self.maximumBytes) bytes"
      )
    }
    documentsByURI[document.uri] = document
  }

  func save(_ uri: String) {
    guard let document: OpenDocument = documentsByURI[uri] else { return }
    // The file may be a new configsync.yaml, or new in its source.
    discoverSource(of: document)
    for source in sources where source.path(of: document.realPath) != nil {
      source.invalidateDisk()
    }
  }

  func close(_ uri: String) {
    if let document = documentsByURI.removeValue(forKey: uri) {
      for source in sources where source.path(of: document.realPath) != nil {
        source.invalidateDisk()
      }
    }
    let idle: [EditedSource] = sources.filter { source in
      !documentsByURI.values.contains { source.path(of: $0.realPath) != nil }
    }
    for dropped in idle.dropLast(Self.idleSources) { sources.removeAll { $0 === dropped } }
  }

  /// Reads the files again before the next answer. A branch may have other sources.
  func invalidateDisk() {
    for source in sources { source.invalidateDisk() }
    for document in documents.uniqued(by: \.directory) { discoverSource(of: document) }
  }

  /// Returns an open document with its innermost source, which is up to date; nil if it has none.
  func file(at uri: String) async -> SourceFile? {
    guard let document: OpenDocument = documentsByURI[uri] else { return nil }
    let open: [OpenDocument] = documents
    for source in sources.sorted(by: { $0.root.utf8.count > $1.root.utf8.count }) {
      guard let path: String = source.path(of: document.realPath) else { continue }
      await source.refresh(with: open)
      guard source.tree.file(at: Settings.fileName) != nil else { continue }
      return source.catalog().map {
        SourceFile(
          path: path, text: document.text, catalog: $0, places: SourcePlaces(of: source, with: open)
        )
      }
    }
    return nil
  }

  /// Records a reason why a source can't be served. The user sees each one once.
  func report(_ message: String) {
    guard !failures.contains(where: { $0.message == message }) else { return }
    failures = failures.suffix(Self.rememberedFailures - 1) + [(message, false)]
  }

  /// Returns the failures that were not returned before.
  func takeFailures() -> [String] {
    defer { failures = failures.map { ($0.message, true) } }
    return failures.filter { !$0.isShown }.map(\.message)
  }

  /// Returns nil if no repository can be opened. That is a failure only below a configsync.yaml.
  private func repository(of document: OpenDocument) -> GitRepository? {
    if let found = try? GitRepository.nearest(to: document.directory, path: nil) { return found }
    guard let root = document.directory(containing: Settings.fileName) else { return nil }
    do {
      // The error's advice names the path that was opened, and `safe.directory` takes only the top one.
      _ = try GitRepository(document.directory(containing: ".git") ?? root, directory: .root)
      return try GitRepository.nearest(to: document.directory, path: nil)
    } catch {
      report("the files in '\(root)' are not checked: \(error)")
      return nil
    }
  }

  /// Loads the source whose configsync.yaml is nearest above a document. Other files get no diagnostics.
  private func discoverSource(of document: OpenDocument) {
    guard let repository = repository(of: document),
      let root: String = repository.checkoutDirectory,
      // A committed directory can pose as a repository whose working tree is elsewhere.
      document.realPath.utf8.starts(with: root.utf8),
      FileManager.default.fileExists(atPath: root + Settings.fileName),
      !sources.contains(where: { $0.root == root })
    else { return }
    let inner: String.UTF8View.SubSequence = document.realPath.utf8.dropFirst(root.utf8.count)
    let isSameInside: Bool = document.path.utf8.reversed().starts(with: inner.reversed() + "/".utf8)
    let shown: String =
      isSameInside
      ? String(decoding: document.path.utf8.dropLast(inner.count), as: UTF8.self) : root
    sources.append(EditedSource(repository, root: root, shownRoot: shown))
  }
}
