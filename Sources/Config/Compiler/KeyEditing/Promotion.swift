package import ConfigModel

/// The change that some commits make to one environment, to be repeated in another.
///
/// For example, staging goes from `v1` to `v2`, and then to `v3`. Promoting both commits gives production `v3` if it has `v1` or
/// `v2`. With any other value, production has diverged, and nothing is written.
package struct Promotion: Hashable, Sendable {
  /// A commit, or a range of first parents.
  package struct Commits: Sendable {
    /// The most commits in a range.
    package static let limit: Int = 500

    let last: CommitFacts
    /// The commit before a range; nil for a single commit.
    let start: CommitID?
    /// The files before the first commit and after each one, oldest first. There are at least two.
    let trees: [SourceTree]

    package init(through last: CommitFacts, after start: CommitID?, trees: [SourceTree]) {
      self.last = last
      self.start = start
      self.trees = trees
    }
  }

  /// A key that the commit has changed, but that is never promoted.
  package struct Omission: Hashable, Sendable {
    package enum Reason: String, Sendable, Encodable {
      case secret, reference, sharedLayer, changedBack
    }

    package let key: ConfigPath
    package let reason: Reason
  }

  /// A value in the two forms in which it is compared.
  struct State: Hashable, Sendable {
    /// The definition, with its references unresolved; nil if the key has no value.
    var written: ConfigValue?
    var published: ConfigValue?
  }

  struct Change: Hashable, Sendable {
    let key: ConfigPath
    let before: State
    let after: State
    /// True if the commit has removed the environment's own definition.
    let isRemoval: Bool
    /// The other written values with which the destination has not diverged.
    var replaceable: [ConfigValue?] = []
  }

  /// The last commit.
  package let commit: CommitFacts
  /// The commit before a range; nil for a single commit.
  package let start: CommitID?
  /// The environment that the commit has changed; nil if it has no promotable change.
  package private(set) var origin: String?
  package let destination: String
  /// Sorted by key.
  package private(set) var omissions: [Omission] = []
  /// A key that the promotion would change; nil if the commit has no promotable change.
  package private(set) var firstKey: ConfigPath?
  private(set) var changes: [Change] = []

  /// Finds the keys that some commits have written.
  ///
  /// - Parameter named: the environment whose change is repeated; nil if there is only one.
  /// - Throws: `EditableFile.Problem` if the files before or after them don't compile, or if it is unclear which keys are meant.
  package init(
    of commits: Commits, from named: String?, into destination: String, cache: CompileCache
  )
    throws(EditableFile.Problem)
  {
    commit = commits.last
    start = commits.start
    self.destination = destination
    guard let before = KeyCatalog(of: commits.trees[0], cache: cache),
      let after = KeyCatalog(of: commits.trees[commits.trees.count - 1], cache: cache)
    else {
      throw EditableFile.Problem(
        "the files before or after \(name) don't compile, so its change is unknown. Promote a range that starts and ends with valid commits"
      )
    }
    if let named { try after.environments.checkExists(named) }
    var origins: [String] = []
    for key in Self.touchedKeys(from: before, to: after) {
      let environment = after.environments.name(of: key) ?? before.environments.name(of: key)
      guard named == nil || environment ?? named == named,
        add(key, of: environment, from: before, to: after), let environment
      else { continue }
      if !origins.contains(environment) { origins.append(environment) }
      guard changes.count <= KeyRequest.assignmentLimit else { break }
    }
    guard origins.count <= 1 else {
      throw EditableFile.Problem(
        "\(name) changes the files of several environments: \(shortList(of: origins)). Choose one with --from"
      )
    }
    guard changes.count <= KeyRequest.assignmentLimit else {
      throw EditableFile.Problem(
        "\(name) changes more than \(KeyRequest.assignmentLimit) keys, which is the most that can be changed at once"
      )
    }
    origin = origins.first
    guard origin != destination else {
      throw EditableFile.Problem("\(name) is a change of \(destination) already")
    }
    // A shared layer has changed every environment, and one line for each would hide the rest.
    omissions.removeAll { omission in
      let name: String? = after.environments.name(of: omission.key)
      return name != nil && origin != nil && name != origin
    }
    firstKey = changes.lazy.compactMap { after.environments.key($0.key, in: destination) }.first
    addIntermediateValues(in: commits.trees.dropFirst().dropLast(), before: after, cache: cache)
    addChangedDefaults(from: before, to: after)
    omissions += keysChangedBack(
      in: commits.trees, of: origin ?? named, before: after, cache: cache
    )
    .map { Omission(key: $0, reason: .changedBack) }
    omissions.sort { $0.key < $1.key }
  }

  /// Adds a key as a change or as an omission, and returns true if its environment's own files have changed it.
  private mutating func add(
    _ key: ConfigPath, of environment: String?, from before: KeyCatalog, to after: KeyCatalog
  ) -> Bool {
    let (old, new) = (before.explainer.ownValue(of: key), after.explainer.ownValue(of: key))
    let states = (before.explainer.state(of: key), after.explainer.state(of: key))
    let isAlias = before.explainer.isAlias(key) && after.explainer.isAlias(key)
    let isWritten =
      !(old.map { new?.hasContent(of: $0) == true } ?? (new == nil))
      || before.explainer.ownStep(of: key)?.verdict != after.explainer.ownStep(of: key)?.verdict
    guard environment != nil, isWritten, !isAlias else {
      let isReference = isAlias || Self.isSame(states.0.written, states.1.written)
      omissions.append(Omission(key: key, reason: isReference ? .reference : .sharedLayer))
      return false
    }
    if old?.hasSecret == true || new?.hasSecret == true {
      omissions.append(Omission(key: key, reason: .secret))
    } else {
      changes.append(Change(key: key, before: states.0, after: states.1, isRemoval: new == nil))
    }
    return true
  }

  private mutating func addIntermediateValues(
    in trees: ArraySlice<SourceTree>, before last: KeyCatalog, cache: CompileCache
  ) {
    guard !trees.isEmpty else { return }
    var trail = DefinitionTrail(of: keys, in: last.explainer, cache: cache)
    for tree in trees.reversed() {
      let changed = trail.step(to: tree)
      for index in changes.indices where changed.contains(changes[index].key) {
        // A syntax error looks like a missing key.
        guard let value = trail.value(of: changes[index].key) else { continue }
        changes[index].replaceable.append(value)
      }
    }
  }

  /// Adds the destination's value if the commits themselves have changed it, in a layer that both environments share.
  private mutating func addChangedDefaults(from before: KeyCatalog, to after: KeyCatalog) {
    for (index, change) in changes.enumerated() {
      guard let key = after.environments.key(change.key, in: destination),
        change.mayReplace(before.explainer.state(of: key)),
        [before, after].allSatisfy({ $0.explainer.isShared(key, with: change.key) })
      else { continue }
      changes[index].replaceable.append(after.explainer.state(of: key).written)
    }
  }

  /// Returns the keys and fields whose value or definition differs, sorted.
  private static func touchedKeys(from before: KeyCatalog, to after: KeyCatalog) -> [ConfigPath] {
    let changed = Set(after.keySpace.changedFields(since: before.keySpace))
    // A value that becomes a reference may stay the same here, and yet change in the destination.
    let respelled: [ConfigPath] = Set(
      after.tree.differences(from: before.tree).flatMap {
        after.explainer.documents(using: $0.path)
      }
    )
    .flatMap { KeySpace.fields(at: $0, from: nil, to: after.keySpace.value(at: $0)) }
    .filter { key in
      !changed.contains(key) && after.explainer.ownValue(of: key) != nil
        && before.keySpace.value(at: key) != nil
        && !Self.isSame(
          before.explainer.state(of: key).written, after.explainer.state(of: key).written)
    }
    return changed.union(respelled).sorted()
  }

  /// The keys that the commit has written, without its secrets.
  package var keys: [ConfigPath] { changes.map(\.key) }

  /// The commit or the range, as Git abbreviates it.
  package var name: String { (start.map { $0.short + ".." } ?? "") + commit.commit.short }

  package var title: String { "Promote \(name) to \(oneLine(destination))" }

  /// The paragraph of the new commit's message that names the original.
  var attribution: String {
    "Promoted from \(oneLine(origin ?? "")): \(start.map { $0.text + ".." } ?? "")\(commit.commit) (\(oneLine(commit.title)))"
  }

  package func hash(into hasher: inout Hasher) { hasher.combine(commit) }

  static func isSame(_ first: ConfigValue?, _ second: ConfigValue?) -> Bool {
    guard let first, let second else { return first == nil && second == nil }
    return first.isEquivalent(to: second)
  }
}

extension Promotion.Change {
  /// Returns false if a destination with this value has diverged.
  func mayReplace(_ found: Promotion.State) -> Bool {
    Promotion.isSame(found.published, before.published)
      || ([before.written] + replaceable).contains { Promotion.isSame(found.written, $0) }
  }
}

extension Explainer {
  func state(of key: ConfigPath) -> Promotion.State {
    let published: ConfigValue? = keySpace.value(at: key)
    return Promotion.State(
      written: published.map { definition(of: key)?.value ?? $0 }, published: published)
  }

  /// Returns true if a key has no definition, or has it from a layer that another key inherits too.
  fileprivate func isShared(_ key: ConfigPath, with other: ConfigPath) -> Bool {
    guard let step = explain(key).steps.first else { return true }
    return SlotSearch(explainer: self).inheritedSlots(for: other).contains {
      $0.file == step.span.file
    }
  }

  /// Returns the definition that a key would have without its environment's own files; nil if there is none.
  func inheritedValue(of key: ConfigPath) -> ConfigValue? {
    let inherited = SlotSearch(explainer: self).inheritedSlots(for: key).map(\.file)
    return explain(key).steps.first { inherited.contains($0.span.file) }?.value
  }

  /// Returns true if a key takes its value from a YAML anchor, which always precedes it.
  fileprivate func isAlias(_ key: ConfigPath) -> Bool {
    guard let step: Explanation.Step = definition(of: key), let value = step.value else {
      return false
    }
    return FileParser.format(of: step.span.file) == .yaml && value.span.end <= step.span.start
  }

  /// Returns the definition of a key in its environment's own files, which may be a null; nil if they have none.
  func ownValue(of key: ConfigPath) -> ConfigValue? {
    guard let step: Explanation.Step = ownStep(of: key) else { return nil }
    // A raw file has no parsed value.
    return step.value ?? (step.verdict == .wins ? keySpace.value(at: key) : nil)
  }

  /// Returns that definition's step, or the step of a value above the key that excludes it.
  fileprivate func ownStep(of key: ConfigPath) -> Explanation.Step? {
    let inherited: [String] = SlotSearch(explainer: self).inheritedSlots(for: key).map(\.file)
    return explain(key).steps.first { !inherited.contains($0.span.file) }
  }
}
