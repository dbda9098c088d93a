import Compiler
import RecordModel

/// The part of the live rollbacks that the branch lacks, up to some commit.
struct MissingRollback: Sendable {
  /// The undone changes that the branch still has; nil if they are unknown.
  private var changes: [KeySpaceDiff.Change]? = []

  /// Creates the value for a branch that lacks nothing.
  init() {}

  /// - Parameters:
  ///   - head: the keys of the source's head; nil if they are unknown.
  ///   - live: the same with the rollbacks.
  init(head: KeySpace?, live: KeySpace?, except delegated: DelegatedPrefixes) {
    changes = nil
    guard let head, let live else { return }
    changes = KeySpaceDiff(from: live, to: head).changes.filter { !delegated.contains($0.key) }
  }

  var isEmpty: Bool { changes?.isEmpty == true }

  /// Moves on to a commit with these keys.
  mutating func advance(to keys: KeySpace) {
    changes?.removeAll { ValueEdit($0).isUndone(in: keys.part(at: $0.key)) }
  }

  /// Moves on to a commit that has encrypted some of the restored secrets anew.
  mutating func note(storedSecrets: Set<ConfigPath>, in keys: KeySpace) {
    changes?.removeAll { storedSecrets.contains($0.key) && !keys[$0.key].hasValue(of: $0.new) }
  }

  /// Returns the keys that a commit would have if it included the rollbacks.
  func applied(to keys: KeySpace) -> KeySpace { keys.undoing(changes ?? []) }
}
