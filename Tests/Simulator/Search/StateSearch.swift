import Raft

/// Breadth-first search through all states of a small cluster within bounds. The first violation
/// that it finds is one of the shortest.
///
/// Memory: the states of two levels, and 16 bytes for each visited state.
package struct StateSearch {
  package struct Outcome: Sendable {
    package var states = 0
    package var transitions = 0
    /// Number of steps from the initial state within which all states were visited.
    package var depth = 0
    /// True if no new state can be reached within the bounds.
    package var isComplete = false
    package var violation: String?
  }

  private let bounds: SearchBounds
  private let maximumStates: Int

  package init(_ bounds: SearchBounds, maximumStates: Int) {
    self.bounds = bounds
    self.maximumStates = maximumStates
  }

  /// - Parameter level: called after each completed depth.
  package func run(level: (Outcome) -> Void = { _ in }) -> Outcome {
    var outcome = Outcome()
    let start = ModelState(bounds)
    var seen: Set<StateHasher.Value> = [start.fingerprint]
    var frontier = [start]
    outcome.states = 1
    while !frontier.isEmpty {
      var next: [ModelState] = []
      for state in frontier {
        for step in state.steps {
          guard let reached = state.after(step) else { continue }
          outcome.transitions += 1
          if let violation = reached.checks.violation {
            outcome.violation = violation
            return outcome
          }
          guard seen.insert(reached.fingerprint).inserted else { continue }
          outcome.states += 1
          next.append(reached)
        }
        if outcome.states >= maximumStates { return outcome }
      }
      frontier = next
      outcome.depth += 1
      level(outcome)
    }
    outcome.isComplete = true
    return outcome
  }
}
