import KeyServices
package import Store
import Synchronization

/// The part of a member that rewraps the data key when a master key has a new version or name.
///
/// A rewrap is an ordinary keyring command, which applies only to the generation that it was made
/// from. So it can't undo a rotation or another member's rewrap, whoever leads when it is committed.
package final class KeyringRewrapper: Sendable {
  package enum Event: Hashable, Sendable {
    case rewrapped(WrappingStatus, generation: Int64)
    /// A master key can't be checked, or the command failed. The same problem is reported once.
    case failed(String)
  }

  package struct Figures: Hashable, Sendable {
    /// Rewraps that this member has committed since it started.
    package var rewraps: Int = 0
    /// True if this member's last attempt left a master key without an up-to-date wrapping.
    package var isPending: Bool = false
  }

  enum Scope {
    /// All wrappings. This is left to the leader, so that members with different settings don't
    /// overwrite each other.
    case all
    /// Only wrappings that no longer open. The leader may have lost the data keys that this takes.
    case repairs
  }

  private struct Proposal {
    var keyring: StoredKeyring
    var statuses: [WrappingStatus]
  }

  /// The last proposal, until its outcome is known. After a timeout it may still be applied.
  private let unconfirmed: Mutex<Proposal?> = Mutex(nil)
  private let isLeader: @Sendable () -> Bool
  private let propose: @Sendable (StoredKeyring) async throws -> Void
  private let report: @Sendable (Event) -> Void
  private let state: Mutex<(figures: Figures, problems: [String])> = Mutex((Figures(), []))

  package init(
    isLeader: @escaping @Sendable () -> Bool,
    propose: @escaping @Sendable (StoredKeyring) async throws -> Void,
    report: @escaping @Sendable (Event) -> Void
  ) {
    self.isLeader = isLeader
    self.propose = propose
    self.report = report
  }

  package var figures: Figures {
    var figures: Figures = state.withLock { $0.figures }
    figures.isPending = figures.isPending && isLeader()
    return figures
  }

  /// Returns the wrappings that this member may replace now; nil for none.
  ///
  /// - Parameter isLockedOut: true if no master key opened the keyring at the last check.
  func scope(isLockedOut: Bool) -> Scope? { isLeader() ? .all : isLockedOut ? .repairs : nil }

  /// Returns false if a rewrap was proposed without success, and should be retried.
  func rewrap(_ keyring: Keyring, stored: StoredKeyring, with masters: [MasterKey], scope: Scope)
    async -> Bool
  {
    confirm(stored)
    let survey: KeyringSurvey = await keyring.survey(stored, with: masters)
    guard !Task.isCancelled else { return false }
    let due: [KeyringSurvey.Finding] = survey.findings.filter { finding in
      finding.replacement.map { scope == .all || $0.isRepair } ?? false
    }
    var problems: [String] = survey.statuses.compactMap { status in
      status.problem.map { "\(status.masterKey): \($0)" }
    }
    var isDone: Bool = true
    do {
      if !due.isEmpty {
        let next: StoredKeyring = try keyring.rewrapped(stored, with: due.compactMap(\.replacement))
        unconfirmed.withLock { $0 = Proposal(keyring: next, statuses: due.map(\.status)) }
        try await propose(next)
        confirm(next)
      }
    } catch StoreError.staleEncryption {
      // The keyring has changed, and the next attempt starts from the new one.
      isDone = false
    } catch {
      problems.append("\(error)")
      isDone = false
    }
    let reported: [String] = state.withLock { state in
      defer { state.problems = problems }
      state.figures.isPending = !isDone || !problems.isEmpty
      return state.problems
    }
    for problem in problems where !reported.contains(problem) { report(.failed(problem)) }
    return isDone
  }

  /// Counts and reports the last proposal if it has become the cluster's keyring.
  private func confirm(_ stored: StoredKeyring) {
    guard let proposal: Proposal = unconfirmed.withLock({ $0.take() }), proposal.keyring == stored
    else { return }
    state.withLock { $0.figures.rewraps += 1 }
    for status in proposal.statuses { report(.rewrapped(status, generation: stored.generation)) }
  }
}
