import ConfigModel

/// A file that defines a key, or could do so.
struct DefiningFile {
  var published: PublishedFile
  /// The key of the file as a whole.
  var key: ConfigPath
  /// The file's directory under `layers`; nil if it has none.
  var directory: String?

  /// Returns the files outside of `compose` that may define a key, from the highest layer to the lowest.
  ///
  /// - Complexity: O(*d* log *n*) in the depth of the key and the number of files.
  static func all(for key: ConfigPath, in tree: SourceTree, settings: Settings) -> [DefiningFile] {
    guard key.isInside(settings.prefix) || key == settings.prefix else { return [] }
    let names: [String] = key.names(below: settings.prefix)
    let layers: Settings.NamespaceLayers? = settings.layers(of: key)
    let order: [String?] = layers?.directories.reversed() ?? [nil]
    let directories = LayerDirectories(settings.layers)
    let rules = PublishingRules(settings: settings)
    return order.flatMap { directory in
      let along: [SourceTree.File] = files(
        along: directory == nil ? names : Array(names.dropFirst()),
        from: settings.path(ofName: directory.map { $0 + "/" } ?? ""), in: tree)
      return along.compactMap { file -> DefiningFile? in
        guard let name: String = rules.name(of: file), directories.directory(of: name) == directory,
          file.kind == .file, settings.composition(of: name) == nil,
          let encoding: Settings.Encoding = rules.encoding(of: name)
        else { return nil }
        let published = PublishedFile(
          file: file, name: name, encoding: encoding,
          reading: rules.rule(for: name)?.reading ?? FileReading())
        let placed: String =
          directory.map { (layers?.namespace ?? $0) + "/" + published.path(in: $0) } ?? name
        let own: ConfigPath = Flattener.path(
          of: placed, encoding: encoding, fileExtension: published.reading.fileExtension,
          under: settings.prefix)
        return own == key || key.isInside(own)
          ? DefiningFile(published: published, key: own, directory: directory) : nil
      }
    }
  }

  /// Returns the files that are named like one of the folders on a path, or `_`, sorted.
  private static func files(along names: [String], from start: String, in tree: SourceTree)
    -> [SourceTree.File]
  {
    var folder: String = start
    var found: [SourceTree.File] = []
    for name in names + ["_"] {
      for stem in Set([name, "_"]) {
        found +=
          tree.files(below: folder + stem + ".") + [tree.file(at: folder + stem)].compactMap(\.self)
      }
      folder += name + "/"
    }
    return found.sorted { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }
  }
}

extension Settings {
  /// Returns the entry of `layers` for the namespace of a key.
  func layers(of key: ConfigPath) -> NamespaceLayers? {
    let first: String = key.segments(below: prefix).first ?? ""
    return layers.first { ConfigPath.escape($0.namespace).utf8.elementsEqual(first.utf8) }
  }
}

extension ConfigPath {
  /// Returns the segments below a folder as a file spells them.
  func names(below folder: ConfigPath) -> [String] {
    segments(below: folder).map { ConfigPath.unescape($0) ?? $0 }
  }
}
