/// The `rollbacks` setting: the safeguards that a rollback may pass.
package enum RollbackPolicy: String, Sendable {
  /// A rollback is validated like any other commit.
  case checked
  /// A rollback passes `prune` and the policies about the size or direction of a change.
  case exempt
  /// A revert also passes freezes, `protect`, and commits that were refused, rejected or failed.
  case always
}
