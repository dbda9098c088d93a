import Compiler
import RecordModel

/// A secret that a rollback would bring back.
struct ReturningSecret {
  let key: String
  /// The commit that replaced or removed it; nil if that is unknown.
  let commit: CommitID?
  /// False if the key has had no secret since.
  let isReplaced: Bool
}

/// The secrets of an earlier state that differ from the live ones.
struct SecretHistory {
  /// The keys whose ciphertexts differ. Only the records say whether their values do.
  private(set) var differing: [ConfigPath] = []
  /// The commits that changed those keys; nil without records.
  var changes: [ConfigPath: CommitID]?
  private let live: KeySpace

  init(from earlier: KeySpace = .empty, to live: KeySpace = .empty) {
    self.live = live
    differing = keysWithOtherSecrets(in: earlier)
  }

  /// The keys that have another secret now, or none.
  var changed: [String] { differing.filter(isChanged).map(\.text) }

  /// The live ciphertexts that were only encrypted again.
  var unchanged: Set<String> {
    Set(differing.filter { !isChanged($0) }.flatMap { live[$0].ciphertexts })
      .subtracting(differing.filter(isChanged).flatMap { live[$0].ciphertexts })
  }

  /// Returns the earlier secrets that are among some keys.
  func returning(in result: KeySpace) -> [ReturningSecret] {
    keysWithOtherSecrets(in: result).filter { differing.contains($0) && isChanged($0) }.map {
      ReturningSecret(key: $0.text, commit: changes?[$0], isReplaced: live[$0]?.secret != nil)
    }
  }

  private func isChanged(_ key: ConfigPath) -> Bool { changes.map { $0[key] != nil } ?? true }

  private func keysWithOtherSecrets(in keys: KeySpace) -> [ConfigPath] {
    KeySpaceDiff(from: live, to: keys).changes.filter {
      !$0.new.ciphertexts.isSubset(of: $0.old.ciphertexts) || $0.old.hasSecret(replacing: $0.new)
    }.map(\.key)
  }
}
