/// The first run of each program of a prefix. A command that has never worked may be mistyped, so its failure says
/// nothing about the keys.
package struct ProgramRuns: Sendable {
  private var first: [ProgramTag?: Int64] = [:]

  init(_ entries: [(instance: RecentInstance, createRevision: Int64)]) {
    for (instance, revision) in entries where [.ran, .completed].contains(instance.state) {
      first[instance.program] = min(revision, first[instance.program] ?? revision)
    }
  }

  /// Returns true if a program has accepted live keys, or finished with them, before a revision.
  package func hasWorked(_ program: ProgramTag?, before revision: Int64 = .max) -> Bool {
    first[program] ?? .max < revision
  }
}
