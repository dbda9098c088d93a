/// Limits of the commits that wait on a branch.
enum BacklogLimits {
  /// Waiting commits with changes that a run validates. Later ones are not examined until fewer wait.
  static let lookahead: Int = 500
  /// Commits of one batch, and rejections or refusals in one transaction. etcd allows 128 operations.
  static let batch: Int = 50
  /// Unstaged folders that a commit may change and still share a batch.
  static let otherFolders: Int = 50
  /// Cached validation results. Further commits are validated on every run.
  static let examinations: Int = 5_000
  /// Estimated size of the cached diagnostics. Further refused commits are validated on every run.
  static let diagnosticBytes: Int = 32 << 20
  /// Earlier states of a folder that a way back may restore.
  static let formerStates: Int = 10
  /// Applied commits that are searched for those states. A return to an older state is staged.
  static let history: Int = 2_000
  /// Applied commits that are compiled in the search for one folder. Beyond them, the commit is staged.
  static let historyCompilations: Int = 30
  /// Cached states of applied commits. At the limit, the cache is emptied.
  static let historyStates: Int = 256
  /// The warnings that are reported with an applied commit. `validate` lists the others.
  static let warnings: Int = 50
}
