import ConfigModel

/// Says which files of a tree are merged over which, under `layers` and `compose`. Names are relative to `root`.
struct LayerStacks: Sendable {
  private let tree: SourceTree
  private let settings: Settings
  private let plan: CompositionPlan
  private let directories: LayerDirectories

  init(of tree: SourceTree, settings: Settings, plan: CompositionPlan) {
    self.tree = tree
    self.settings = settings
    self.plan = plan
    directories = LayerDirectories(settings.layers)
  }

  /// Returns the files that a file overrides in any document, sorted.
  func files(below name: String) -> [String] {
    files(beside: name) { stack, position in stack[..<position] }
  }

  /// Returns the files that override a file in any document, sorted.
  func files(above name: String) -> [String] {
    files(beside: name) { stack, position in stack[(position + 1)...] }
  }

  /// Returns true if a file is in a layer that others override, even if none has a file of its name yet.
  func hasDefaults(in name: String) -> Bool {
    guard let own: String = directories.directory(of: name) else {
      return !files(above: name).isEmpty
    }
    return settings.layers.contains { $0.layers.contains { $0.directory == own } }
  }

  /// Returns the files of a layer's directory that are merged with a file, which itself may be missing.
  func files(in directory: String, mergedWith name: String) -> [String] {
    let rules = PublishingRules(settings: settings)
    func place(of name: String) -> (path: String, isRaw: Bool)? {
      let rule: Settings.FileRule? = rules.rule(for: name)
      guard let layer: String = directories.directory(of: name),
        let encoding: Settings.Encoding = rules.encoding(of: name, by: rule)
      else { return nil }
      return PublishedFile.place(
        ofPath: String(decoding: name.utf8.dropFirst(layer.utf8.count + 1), as: UTF8.self),
        encoding: encoding, reading: rule?.reading ?? FileReading())
    }
    guard let own = place(of: name) else { return [] }
    return tree.files(below: settings.path(ofName: directory + "/" + own.path)).compactMap(
      rules.name
    )
    .filter {
      directories.directory(of: $0) == directory && place(of: $0).map { $0 == own } == true
    }
  }

  private func files(beside name: String, taking part: ([String], Int) -> ArraySlice<String>)
    -> [String]
  {
    func others(in stack: [String], than element: String) -> ArraySlice<String> {
      stack.firstIndex(of: element).map { part(stack, $0) } ?? []
    }
    if let users: [Int] = plan.users[ExactText(name)] {
      return Set(users.flatMap { others(in: plan.documents[$0].files, than: name) }).sorted()
    }
    guard let own: String = directories.directory(of: name) else { return [] }
    return Set(settings.layers.flatMap { others(in: $0.directories, than: own) }).sorted()
      .flatMap { files(in: $0, mergedWith: name) }
  }
}
