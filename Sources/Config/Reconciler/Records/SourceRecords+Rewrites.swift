import ConfigModel

extension SourceRecords {
  /// Returns true if the records show that a rewrite of the branch has removed an applied commit.
  public func isRemoved(_ applied: AppliedCommit) -> Bool {
    var known: [CommitID: (parents: [CommitID], revision: Int64)] = [:]
    for one in refusals where one.source == applied.source {
      known[one.record.facts.commit] = (one.record.facts.parents, .max)
    }
    for one in commits where one.source == applied.source {
      known[one.record.facts.commit] = (one.record.facts.parents, one.revision)
    }
    // The first parents lead from the head to the commit, or past it. Where a record is missing, nothing is known.
    var next = heads[applied.source]?.commit
    while let id = next, id != applied.record.facts.commit, let one = known.removeValue(forKey: id)
    {
      if one.parents.isEmpty || one.revision < applied.revision { return true }
      next = one.parents.first
    }
    return false
  }
}
