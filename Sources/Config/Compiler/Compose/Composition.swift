import ConfigModel

/// An entry of `compose`: the files that make up each of some documents.
struct Composition: Sendable {
  /// Another tool, whose rules for reading and merging the files apply.
  enum Convention: String, Hashable, Sendable, CaseIterable { case helm, spring, hiera }

  struct Layer: Sendable {
    var template: PathTemplate
    var text: String
    var span: SourceSpan
  }

  struct Row: Sendable {
    var values: PathTemplate.Values = [:]
    var span: SourceSpan
  }

  /// The documents' keys, relative to the source's prefix.
  var key: PathTemplate
  /// The lowest first.
  var layers: [Layer]
  /// The rows of `for`, with their lists expanded; one empty row without it.
  var rows: [Row]
  /// Nil if the files merge as directory layers do.
  var convention: Convention?
  /// True if the entry declares that Hiera's `%{…}` is published as it is written.
  var keepsInterpolation: Bool = false
  /// The layer that gets new secrets, and never a plain value; nil if none is declared.
  var secrets: PathTemplate?
  var span: SourceSpan
}

extension Settings {
  /// Returns the first entry of `compose` that has a file as a layer.
  ///
  /// - Parameter name: the path relative to `root`.
  func composition(of name: String) -> Composition? {
    guard !compositions.isEmpty else { return nil }
    let path: [ArraySlice<UInt8>] = PathTemplate.split(name)
    return compositions.first { $0.layers.contains { $0.template.values(matching: path) != nil } }
  }

  /// Returns true if an entry of `compose` declares a file as its layer for secrets.
  func isSecretsLayer(_ path: String) -> Bool {
    guard let name: String = PublishingRules(settings: self).name(ofPath: path) else {
      return false
    }
    return compositions.contains { $0.secrets?.values(matching: PathTemplate.split(name)) != nil }
  }

  /// Returns the path in the repository of a name that is relative to `root`.
  func path(ofName name: String) -> String { root.isEmpty ? name : root + "/" + name }
}
