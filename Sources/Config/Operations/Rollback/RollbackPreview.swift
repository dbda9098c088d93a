import Checkout
package import Compiler
import Reconciler
package import RecordModel
import Records

/// The effect of a rollback on the live keys, as a person may see it.
package struct RollbackPreview: Sendable {
  /// A changed key. Its values have a placeholder for each secret.
  package struct Change: Hashable, Sendable {
    package let key: String
    package let old: VisibleValue?
    package let new: VisibleValue?
    package var types: TypeChange?

    package var hasSecret: Bool { new?.bytes.elementsEqual(Plaintext.redacted.utf8) == true }
  }

  static let returningValues: String =
    "this undoes a rollback: the values that were rolled back would return"

  /// Sorted by key; nil if they are unknown, because the files don't compile.
  package var changes: [Change]?
  /// The changes of other sources' keys in the repository, sorted by key.
  package private(set) var sharedChanges: [Change] = []
  package var access: [AccessDifference] = []
  package var notes: [String] = []
  /// Reasons to think twice.
  package var warnings: [String] = []
  /// The reasons why the reconciler would wait, each with the way around it.
  package private(set) var waits: [(reason: String, advice: String)] = []

  /// The advice about keys that were changed outside Git; nil if there are none.
  package private(set) var manualStep: String?

  package var changesNothing: Bool { changes?.isEmpty == true && access.isEmpty }

  /// The warnings, followed by the reasons to wait.
  package var allWarnings: [String] { warnings + waits.map { "\($0.reason). \($0.advice)" } }

  mutating func note(waits reasons: [WaitReason]) {
    guard !changesNothing else { return }
    let bypass: String =
      changes?.isEmpty == true ? RollbackRefusal.accessAdvice : RollbackRefusal.emergencyAdvice
    waits = reasons.compactMap { reason in
      switch reason {
      case .suspended:
        ("the source is suspended, so the rollback waits for 'configsync resume'", bypass)
      case .frozen(let freeze):
        ("changes are frozen until \(freeze.endText), so the rollback waits", bypass)
      case .held(let commit):
        (
          "the rollback waits behind commit \(commit.short), which was rejected or failed its rollout; --with-waiting reverts that too",
          bypass
        )
      default: nil
      }
    }
  }

  mutating func note(drifted keys: [String]) {
    guard !keys.isEmpty else { return }
    manualStep = "Undo the manual writes with 'configsync put'"
    warnings.append(
      "manual writes have changed \(shortList(of: keys)). A rollback undoes only commits: these keys get Git's values when "
        + "the reconciler next corrects drift, which it doesn't during a freeze or suspension")
  }

  /// - Parameter kept: the keys of other sources that the undone commit has changed, and that stay as they are.
  mutating func note(shared: [VisibleChange], kept: [ConfigPath]) {
    sharedChanges = shared.map(Change.init)
    if !shared.isEmpty {
      warnings.append(
        "the rollback also changes keys of other sources: " + shortList(of: shared.map(\.key.text)))
    }
    guard !kept.isEmpty else { return }
    warnings.append(
      "these keys of other sources can't be rolled back with it, and need their own rollback: "
        + shortList(of: kept.map(\.text)))
  }

  mutating func note(outside history: StoredHistory, in undone: [SourceTimeline.State]) {
    note(
      delegated: undone.flatMap(\.keys.listed).map(\.key).filter { !history.includes(key: $0) }.map
      {
        String(decoding: $0, as: UTF8.self)
      })
  }

  mutating func note(delegated keys: [String]) {
    guard !keys.isEmpty else { return }
    manualStep = "Change the delegated keys in the source that has them now"
    warnings.append(
      "not rolled back, since they were delegated to another source or left to one: \(shortList(of: Set(keys).sorted()))"
    )
  }

  /// - Throws: `OperationError` if the request wants to keep one of the secrets as it is.
  mutating func note(returning secrets: [ReturningSecret], for request: RollbackRequest) throws {
    // A secret that was removed may have been replaced under another key.
    let kept: [ReturningSecret] = secrets.filter {
      request.keepsSecrets && ($0.isReplaced || request.secrets == .kept)
    }
    guard kept.isEmpty else {
      throw OperationError(
        .refused,
        "the secrets of \(shortList(of: kept.map(\.key))) can't be kept apart from the other values. Roll back single revisions instead"
          + (request.secrets == .kept
            ? ""
            : ", or add --emergency --reason TEXT, which keeps them. To bring back the earlier ones, add --restore-secrets")
      )
    }
    warnings += secrets.map { secret in
      "the earlier secret of \(secret.key) returns, which \(secret.commit.map { "commit " + $0.short } ?? "a later commit may have") "
        + (secret.isReplaced ? "replaced" : "replaced or removed")
    }
  }

  mutating func note(kept keys: [String]) {
    guard !keys.isEmpty else { return }
    manualStep = "To restore the secrets too, add --restore-secrets"
    notes.append(
      "secrets that stay as they are: \(shortList(of: keys)). To bring back the earlier ones, add --restore-secrets"
    )
  }

  mutating func note(rotated keys: [String]) {
    guard !keys.isEmpty else { return }
    manualStep = "To undo a secret refresh, restore the secret in Vault or in its file"
    warnings.append(
      "the secrets of \(shortList(of: keys)) have since been rotated outside Git, and are not rolled back"
    )
  }

  mutating func compare(_ old: Compilation, with new: Compilation) {
    guard let oldKeys: KeySpace = old.keySpace, let newKeys: KeySpace = new.keySpace else { return }
    let diff = KeySpaceDiff(from: oldKeys, to: newKeys)
    changes = diff.visible(
      given: (old.diagnostics, new.diagnostics), declassified: Declassification(in: diff)
    ).map(Change.init)
  }
}

extension RollbackPreview.Change {
  fileprivate init(_ change: VisibleChange) {
    self.init(
      key: change.key.text, old: change.old?.value, new: change.new?.value, types: change.types)
  }
}
