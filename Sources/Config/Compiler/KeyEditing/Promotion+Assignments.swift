package import ConfigModel

/// The checks of a promotion against the files that it is about to edit.
extension Promotion {
  /// The keys in which the destination has diverged.
  package struct Conflicts: Error {
    /// Each value is as it is written, and nil where the key has none.
    package struct Row: Sendable {
      package let key: ConfigPath
      package let before: VisibleValue?
      package let after: VisibleValue?
      package let found: VisibleValue?
      /// The key in the environment that the change comes from.
      package let origin: ConfigPath
      /// False for a list or a map, whose other items may belong to their environment.
      package let isScalar: Bool
      let written: ConfigValue?

      /// Returns true if the other environment had the destination's value in the present version of a trail.
      package func isBehind(at trail: DefinitionTrail) -> Bool {
        Promotion.isSame(trail.value(of: origin), written)
      }
    }

    package let promotion: Promotion
    package let rows: [Row]
  }

  /// Returns the assignments that are left to do, and the keys among them that the destination lacks.
  ///
  /// - Throws: `EditableFile.Problem` or `Conflicts`.
  func assignments(in explainer: Explainer) throws -> (
    all: [KeyRequest.Assignment], newKeys: [ConfigPath]
  ) {
    let environments = Environments(of: explainer)
    try environments.checkExists(destination)
    // A value that its own environment has given up must not spread, whatever the destination has.
    try checkOrigin(in: explainer)
    var (all, newKeys, conflicts) = ([KeyRequest.Assignment](), [ConfigPath](), [Conflicts.Row]())
    for change in changes {
      guard let key: ConfigPath = environments.key(change.key, in: destination) else {
        throw EditableFile.Problem("'\(change.key)' belongs to no environment any more")
      }
      let found: State = explainer.state(of: key)
      // A repeated promotion, or one after `set` has resolved a conflict, must not conflict with itself.
      if Self.isSame(found.written, change.after.written) { continue }
      // An inherited value can't be deleted here, which `checkResult` reports.
      if change.isRemoval, change.after.published == nil, explainer.ownValue(of: key) == nil {
        continue
      }
      guard found.written?.hasSecret != true else {
        throw KeyTarget.secrecy(of: key, definedBy: explainer.definition(of: key))
      }
      guard change.mayReplace(found) else {
        let states: [State] = [change.before, change.after, found]
        // A reference to a secret is no plaintext, but the value that it has replaced may be.
        let shown: [VisibleValue?] = states.map { state in
          state.written?.visible(
            at: key, beside: state.published?.hasSecret == true ? [] : states.map(\.published))
        }
        conflicts.append(
          Conflicts.Row(
            key: key, before: shown[0], after: shown[1], found: shown[2], origin: change.key,
            isScalar: states.allSatisfy { $0.published?.isCollection != true },
            written: found.written))
        continue
      }
      if found.published == nil { newKeys.append(key) }
      all.append(try assignment(of: change, to: key, in: explainer))
    }
    guard conflicts.isEmpty else { throw Conflicts(promotion: self, rows: conflicts) }
    return (all, newKeys)
  }

  /// Refuses an edit after which a key exists in only one of the two environments, as when a null above it has removed it.
  func checkResult(in explainer: Explainer) throws(EditableFile.Problem) {
    let environments = Environments(of: explainer)
    for change in changes {
      guard let key: ConfigPath = environments.key(change.key, in: destination),
        (explainer.keySpace.value(at: key) == nil) != (change.after.published == nil)
      else { continue }
      throw EditableFile.Problem(
        "removing its own definition would not \(change.after.published == nil ? "delete" : "keep") '\(key)', as \(name) did with '\(change.key)'. Edit the file"
      )
    }
  }

  private func checkOrigin(in explainer: Explainer) throws(EditableFile.Problem) {
    let changed: [String] = changes.filter {
      !Self.isSame(explainer.state(of: $0.key).written, $0.after.written)
    }.map(\.key.text)
    guard !changed.isEmpty else { return }
    throw EditableFile.Problem(
      "\(shortList(of: changed)) no longer \(changed.count == 1 ? "has the value" : "have the values") of \(commit.commit.short), or that commit is not merged. "
        + "Promote a range that ends with the current value, such as \((start ?? commit.parents.first)?.short ?? "COMMIT")..HEAD"
    )
  }

  private func assignment(of change: Change, to key: ConfigPath, in explainer: Explainer)
    throws(EditableFile.Problem)
    -> KeyRequest.Assignment
  {
    guard
      ![change.before, change.after].contains(where: { $0.published?.members.isEmpty == false })
    else {
      throw EditableFile.Problem(
        "'\(change.key)' changes between a value and a map, which only an edit of \(destination)'s file can repeat"
      )
    }
    // The destination may have a layer in between, whose value it would get instead.
    if change.isRemoval,
      change.after.published == nil
        || Self.isSame(explainer.inheritedValue(of: key), change.after.written)
    {
      return KeyRequest.Assignment(key: key.text, value: .unset)
    }
    guard change.after.published != nil else {
      throw EditableFile.Problem(
        "a null removes '\(change.key)', which only an edit of \(destination)'s file can repeat")
    }
    return KeyRequest.Assignment(key: key.text, value: .copy(from: change.key.text))
  }
}

extension Environments {
  func checkExists(_ name: String) throws(EditableFile.Problem) {
    guard !names.contains(name) else { return }
    throw EditableFile.Problem(
      "there is no environment '\(name)'. The environments are: \(shortList(of: names, limit: 10))")
  }
}

extension ConfigValue {
  fileprivate var isCollection: Bool { if case .sequence = content { true } else { isMap } }
}
