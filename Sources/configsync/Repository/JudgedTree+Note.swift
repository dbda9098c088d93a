import Daemon

extension JudgedTree {
  /// Prints a note if the checks that need the parent commit were skipped.
  func noteMissingParent() {
    guard lacksParent else { return }
    printError(
      "configsync: note: the commit before is not in this clone: whether its owners, policies and protected keys "
        + "allow the change was not asked ('git fetch --deepen 1' fetches it)")
  }
}
