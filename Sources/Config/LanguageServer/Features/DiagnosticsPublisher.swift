import ConfigModel

/// Remembers which diagnostics the editor has, and finds the files whose diagnostics it must get again.
struct DiagnosticsPublisher {
  private struct Report {
    var tree: SourceTree = SourceTree([])
    /// The files that have diagnostics, by path.
    var files: [ExactText: (found: [Diagnostic], uri: String, shown: [EditorDiagnostic])] = [:]
  }

  /// The reports by the directory of their source. Nested sources may both report on one file.
  private var reports: [String: Report] = [:]
  /// The last revision of each open document for which diagnostics were sent.
  private var revisions: [String: Int] = [:]

  /// Validates all sources, and returns the notifications. Those for edited documents come last, even if nothing has changed.
  mutating func updates(of workspace: Workspace) async -> [PublishedDiagnostics] {
    let documents: [OpenDocument] = workspace.documents
    var changed: Set<String> = []
    for root in reports.keys where !workspace.sources.contains(where: { $0.root == root }) {
      changed.formUnion(reports.removeValue(forKey: root)?.files.values.map(\.uri) ?? [])
    }
    for source in workspace.sources {
      await source.refresh(with: documents)
      changed.formUnion(
        update(source, places: SourcePlaces(of: source, with: documents), documents))
    }
    let edited: [String] = documents.filter { document in
      revisions[document.uri] != document.revision
        && workspace.sources.contains { $0.path(of: document.realPath) != nil }
    }.map(\.uri)
    revisions = Dictionary(uniqueKeysWithValues: documents.map { ($0.uri, $0.revision) })
    var shown: [String: [EditorDiagnostic]] = [:]
    changed.formUnion(edited)
    for (_, report) in reports.sorted(by: { $0.key < $1.key }) {
      for file in report.files.values where changed.contains(file.uri) {
        shown[file.uri, default: []] += file.shown
      }
    }
    // Two URIs may be spellings of one file, so an empty list must not follow the diagnostics that replace it.
    let others = changed.subtracting(edited).sorted()
    let ordered = others.filter { shown[$0] == nil } + others.filter { shown[$0] != nil } + edited
    return ordered.map { uri in
      PublishedDiagnostics(
        uri: uri, version: documents.first { $0.uri == uri }?.version, diagnostics: shown[uri] ?? []
      )
    }
  }

  /// Returns the URIs whose diagnostics have changed.
  private mutating func update(
    _ source: EditedSource, places: SourcePlaces, _ documents: [OpenDocument]
  ) -> [String] {
    let old: Report = reports[source.root] ?? Report()
    let edited = Set(source.tree.differences(from: old.tree).map(\.path))
    // The editor may spell the URI of a file that is open in another way.
    let opened = Set(
      documents.filter { revisions[$0.uri] == nil }.compactMap { source.path(of: $0.realPath) })
    let closed: Set<String> = Set(revisions.keys).subtracting(documents.map(\.uri))
    var new = Report(tree: source.tree)
    var changed: [String] = []
    for (name, found) in Dictionary(grouping: source.diagnostics, by: { ExactText($0.span.file) }) {
      let path: String = found[0].span.file
      let hasMoved: Bool =
        edited.contains(path) || opened.contains(path)
        || found.contains { $0.related.contains { edited.contains($0.span.file) } }
      if let known = old.files[name], !hasMoved, !closed.contains(known.uri), known.found == found {
        new.files[name] = known
        continue
      }
      let (uri, shown) = (places.uri(of: path), found.map(places.diagnostic))
      new.files[name] = (found, uri, shown)
      if old.files[name]?.uri != uri || old.files[name]?.shown != shown { changed.append(uri) }
    }
    reports[source.root] = new
    return changed + old.files.filter { new.files[$0.key]?.uri != $0.value.uri }.map(\.value.uri)
  }
}
