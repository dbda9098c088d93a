import RecordModel
import TestSupport
import Testing

/// Tests of every way in which an owner can merge a pull request of the console, and of the repairs.
@Suite(.slow) struct MergeMatrixTests {
  private typealias Person = MergeHistory.Person

  enum Method: CaseIterable {
    case merge, squash, rebase, fastForward
    /// Gitea's "Rebase, then create merge commit", and GitLab's semi-linear history.
    case rebaseAndMerge
    /// GitLab's squash, which a merge commit follows.
    case squashAndMerge
    /// The "Update branch" button, then another button.
    case updateAndMerge, updateAndSquash, updateAndFastForward
    /// The commands in the pull request's description.
    case signedWithApproval
    case signedWithoutApproval
  }

  struct Case {
    var rules: MergeHistory.Rules
    var method: Method
    /// True if the provider signs with a key that the reconciler trusts.
    var providerSigns: Bool

    var goesLive: Bool {
      switch (rules, method) {
      case (_, .signedWithApproval): true
      case (.owners, .merge), (.owners, .rebaseAndMerge), (.owners, .squashAndMerge): true
      case (.owners, .updateAndMerge), (.owners, .signedWithoutApproval): true
      // The back-merge is the first commit that contains the live one, and the owner is its author.
      case (.owners, .updateAndFastForward): true
      case (.signatures, .squash), (.signatures, .squashAndMerge), (.signatures, .updateAndSquash):
        providerSigns
      default: false
      }
    }
  }

  private static let cases: [Case] = MergeHistory.Rules.allCases.flatMap { rules in
    Method.allCases.flatMap { method in
      (rules.hasSignatures ? [false, true] : [false]).map {
        Case(rules: rules, method: method, providerSigns: $0)
      }
    }
  }

  private let edit: [String: String?] = [MergeHistory.api: MergeHistory.api(replicas: 4)]

  /// Merges the console's edit as Ada. A provider names the merger as the author of a merge commit and the opener
  /// as the author of a squash. A rebase keeps the author, and is never signed.
  private func merged(_ test: Case) async throws -> MergeHistory {
    var history: MergeHistory = try await MergeHistory(test.rules)
    let key: String? = test.providerSigns ? "noreply@provider.example" : nil
    let merger: Person = Person(author: "ada@example.com", signer: key)
    let opener: Person = Person(author: "bot@example.com", signer: key)
    var main: CommitID = history.tip
    var branch: CommitID = history.commit(edit, by: .console)
    if test.method != .fastForward {
      main = history.commit(["other.yaml": "a: 2\n"], by: .bob, parents: [main])
      try #require(try await history.sync().isEmpty)
    }
    switch test.method {
    case .updateAndMerge, .updateAndSquash, .updateAndFastForward:
      branch = history.commit(["other.yaml": "a: 2\n"], by: merger, parents: [branch, main])
    case .rebase, .rebaseAndMerge: branch = history.commit(edit, by: .console, parents: [main])
    case .squashAndMerge: branch = history.commit(edit, by: opener, parents: [main])
    default: break
    }
    switch test.method {
    case .merge, .rebaseAndMerge, .squashAndMerge, .updateAndMerge:
      history.commit(edit, by: merger, parents: [main, branch])
    case .squash, .updateAndSquash: history.commit(edit, by: opener, parents: [main])
    case .signedWithApproval:
      history.commit(edit, by: .ada, parents: [main, branch], approving: [branch])
    case .signedWithoutApproval: history.commit(edit, by: .ada, parents: [main, branch])
    case .rebase, .fastForward, .updateAndFastForward: break
    }
    return history
  }

  @Test(arguments: cases)
  func aMergeGoesLiveOrItsErrorNamesTheCommitToApprove(_ test: Case) async throws {
    var history: MergeHistory = try await merged(test)
    let errors: [Diagnostic] = try await history.sync()
    #expect(errors.isEmpty == test.goesLive)
    if !errors.isEmpty {
      history.commit(["note.yaml": "n: 1\n"], by: .ada)
      #expect(try await !history.sync().isEmpty, "an unrelated commit approves nothing")
      history.commit([MergeHistory.api: MergeHistory.api(replicas: 4, level: "debug")], by: .ada)
      #expect(try await !history.sync().isEmpty, "not even in the same file")
      #expect(history.replicas == "3")
      history.commit(by: .ada, approving: MergeHistory.named(by: errors))
      #expect(try await history.sync() == [])
    }
    #expect(history.replicas == "4")
  }

  @Test(arguments: cases.filter { !$0.goesLive })
  func anyoneTrustedCanRevertARefusedMerge(_ test: Case) async throws {
    var history: MergeHistory = try await merged(test)
    let merge: CommitID = history.tip
    history.commit(["note.yaml": "n: 1\n"], by: .bob)
    #expect(try await !history.sync().isEmpty)
    history.commit([MergeHistory.api: MergeHistory.api()], by: .bob, reverting: merge)
    #expect(try await history.sync() == [])
    #expect(history.replicas == "3" && history.target.content["/note/n"] == "1")
  }
}
