/// The program of `exec`, and the way in which it gets new keys.
package struct ProgramSettings: Sendable {
  /// The limit on simultaneous restarts across instances.
  package struct Stagger: Sendable {
    var group: String
    var slots: Int

    package init(group: String, slots: Int) {
      self.group = group
      self.slots = slots
    }
  }

  var words: [String]
  var reload: ProgramReload
  /// Time that the program has to stop before a restart. Then it is killed.
  var stopTimeout: Duration
  var readiness: Readiness
  package var naming: Variables.Naming = Variables.Naming()
  /// The file that gets the variables as shell assignments.
  package var envFile: String?
  /// False to read the keys only once.
  package var followsChanges: Bool = true
  /// True to return to the last accepted keys if the program fails on new ones.
  package var fallsBack: Bool = false
  package var stagger: Stagger?
  /// True if a flag has named the program or its instance, so that it is no visitor even in a terminal.
  package var isDeclared: Bool = false

  package init(words: [String], reload: ProgramReload, stopTimeout: Duration, readiness: Readiness)
  {
    self.words = words
    self.reload = reload
    self.stopTimeout = stopTimeout
    self.readiness = readiness
  }
}
