import Compiler
import OrderedCollections
import RecordModel
import Testing

@testable import Reconciler

/// Tests that approvals and reverts publish nothing that a signer or an owner has not vouched for.
struct ApprovalTests {
  private typealias Person = MergeHistory.Person
  typealias Rules = MergeHistory.Rules

  private func api(replicas: Int, level: String = "info") -> [String: String?] {
    [MergeHistory.api: MergeHistory.api(replicas: replicas, level: level)]
  }

  @Test(arguments: Rules.allCases)
  func anApprovalNeedsAuthority(_ rules: Rules) async throws {
    var history: MergeHistory = try await MergeHistory(rules)
    let edit: CommitID = history.commit(api(replicas: 4), by: .console)
    if rules.hasSignatures {
      let forged: CommitID = history.commit(
        by: Person(author: "ada@example.com"), approving: [edit])
      history.commit(by: .ada, approving: [forged])
      #expect(try await !history.sync().isEmpty)
    }
    history.commit(by: .bob, approving: [edit])
    #expect(try await history.sync().map(\.code) == (rules.hasOwners ? [.ownerDenied] : []))
  }

  @Test func anUnsignedCommitCantImpersonateAnOwner() async throws {
    var history: MergeHistory = try await MergeHistory(.both)
    let forged: CommitID = history.commit(api(replicas: 4), by: Person(author: "ada@example.com"))
    history.commit(by: .bob, approving: [forged])
    #expect(try await history.sync().map(\.code) == [.ownerDenied])
  }

  @Test(arguments: Rules.allCases)
  func anAbbreviatedIDApprovesNothing(_ rules: Rules) async throws {
    var history: MergeHistory = try await MergeHistory(rules)
    let edit: CommitID = history.commit(api(replicas: 4), by: .console)
    let approval: CommitID = history.commit(by: .ada, approving: [edit])
    history.source.commits[approval]?.trailers[0].value = String(edit.text.dropLast())
    #expect(try await !history.sync().isEmpty)
  }

  @Test(arguments: Rules.allCases)
  func anApprovalDoesNotCoverEarlierCommits(_ rules: Rules) async throws {
    var history: MergeHistory = try await MergeHistory(rules)
    let first: CommitID = history.commit(["prod/extra.yaml": "x: 1\n"], by: .console)
    let second: CommitID = history.commit(api(replicas: 4), by: .console)
    history.commit(by: .ada, approving: [second])
    #expect(Set(MergeHistory.named(by: try await history.sync())) == [first])
  }

  /// `git pull` puts the branch's refused commit behind the second parent.
  @Test func aSignedPullDoesNotVouchForWhatItMerges() async throws {
    var history: MergeHistory = try await MergeHistory(.signatures)
    let start: CommitID = history.tip
    let unsigned: CommitID = history.commit(api(replicas: 4), by: .console)
    let local: CommitID = history.commit(["other.yaml": "a: 2\n"], by: .ada, parents: [start])
    history.commit(api(replicas: 4), by: .ada, parents: [local, unsigned])
    #expect(try await history.sync().map(\.code) == [.signatureMissing])
    history.commit(api(replicas: 3), by: .ada, reverting: unsigned)
    #expect(try await history.sync() == [])
  }

  /// On a protected branch, the approval arrives in a pull request that the provider signs.
  @Test(arguments: Rules.allCases)
  func anApprovalCountsInAMergedBranch(_ rules: Rules) async throws {
    var history: MergeHistory = try await MergeHistory(rules)
    let edit: CommitID = history.commit(api(replicas: 4), by: .console)
    let approval: CommitID = history.commit(by: .ada, approving: [edit])
    history.commit(
      by: Person(author: "bob@example.com", signer: "noreply@provider.example"),
      parents: [edit, approval])
    #expect(try await history.sync() == [])
    #expect(history.replicas == "4")
  }

  @Test(arguments: [SignatureVerdict.untrusted("unknown key"), .bad("corrupt")])
  func otherSignatureErrorsAreRepairedAlike(_ verdict: SignatureVerdict) async throws {
    var history: MergeHistory = try await MergeHistory(.signatures)
    let edit: CommitID = history.commit(api(replicas: 4), by: .console)
    history.source.commits[edit]?.signature = verdict
    history.commit(by: .bob, approving: MergeHistory.named(by: try await history.sync()))
    #expect(try await history.sync() == [])
  }

  @Test func aRevertCountsOnlyIfItUndoesTheChange() async throws {
    var history: MergeHistory = try await MergeHistory(.signatures)
    let both: [String: String?] = api(replicas: 4).merging(["other.yaml": "a: 2\n"]) { $1 }
    let edit: CommitID = history.commit(both, by: .console)
    history.commit(by: .ada, reverting: edit)
    #expect(try await !history.sync().isEmpty)
    history.commit(["other.yaml": "a: 1\n"], by: .ada, reverting: edit)
    #expect(try await !history.sync().isEmpty)
    history.commit(api(replicas: 3), by: .ada)
    #expect(try await history.sync() == [], "the files equal the live ones")
  }

  @Test func movingAnUnsignedFileIsNoRevert() async throws {
    var history: MergeHistory = try await MergeHistory(.signatures)
    history.commit(["new.yaml": "x: 1\n"], by: .console)
    history.commit(["new.yaml": nil, "moved.yaml": "x: 1\n"], by: .ada)
    #expect(try await history.sync().map(\.code) == [.signatureMissing])
  }

  @Test func aRevertCountsAfterOtherEditsOfTheFileUntilItIsUndone() async throws {
    var history: MergeHistory = try await MergeHistory(.signatures)
    let edit: CommitID = history.commit(api(replicas: 4), by: .console)
    history.commit(api(replicas: 4, level: "debug"), by: .ada)
    // The syntax error keeps the revert from going live at once.
    history.commit(["other.yaml": "a: [\n"], by: .ada)
    let revert: CommitID = history.commit(
      api(replicas: 3, level: "debug"), by: .ada, reverting: edit)
    let again: CommitID = history.commit(
      api(replicas: 4, level: "debug"), by: .console, reverting: revert)
    history.commit(["other.yaml": "a: 1\n"], by: .ada)
    #expect(MergeHistory.named(by: try await history.sync()) == [again])
    history.commit(api(replicas: 3, level: "debug"), by: .ada)
    #expect(try await history.sync() == [])
    #expect(history.replicas == "3" && history.target.content["/prod/api/level"] == "debug")
  }

  @Test func anUnsignedRevertTakesEffectWithTheNextSignedCommit() async throws {
    var history: MergeHistory = try await MergeHistory(.both)
    let edit: CommitID = history.commit(api(replicas: 4), by: .console)
    history.commit(api(replicas: 3), by: .console, reverting: edit)
    #expect(try await history.sync().map(\.code) == [.signatureMissing])
    history.commit(["other.yaml": "a: 2\n"], by: .bob)
    #expect(try await history.sync() == [])
  }

  @Test func aRefusedChangeToAReferencedValueStaysWithItsAuthor() async throws {
    var history: MergeHistory = try await MergeHistory(
      .owners, with: ["prod/db.yaml": "size: ${/other/a}\n"])
    let edit: CommitID = history.commit(["other.yaml": "a: 2\n"], by: .bob)
    history.commit(["note.yaml": "n: 1\n"], by: .ada)
    #expect(MergeHistory.named(by: try await history.sync()) == [edit])
  }

  @Test func aRefusedChangeOfOwnersStaysWithItsAuthor() async throws {
    var history: MergeHistory = try await MergeHistory(.owners)
    let taken: String =
      "apiVersion: configsync/v1\nowners: {/prod/: [bob@example.com], /search/: [cyd@example.com]}\n"
    let edit: CommitID = history.commit(["configsync.yaml": taken], by: .bob)
    history.commit(["configsync.yaml": taken + "rollbacks: exempt\n"], by: .ada)
    #expect(MergeHistory.named(by: try await history.sync()) == [edit])
  }

  @Test(arguments: [Rules.owners, .both])
  func eachOwnerApprovesTheirKeys(_ rules: Rules) async throws {
    var history: MergeHistory = try await MergeHistory(
      rules, with: ["prod/db.yaml": "size: ${/search/shards}\n"])
    let edit: CommitID = history.commit(["search.yaml": "shards: 2\n"], by: .console)
    history.commit(by: .ada, approving: [edit])
    #expect(try await history.sync().map(\.key?.text) == ["/search/shards"])
    history.commit(by: .cyd, approving: [edit])
    #expect(try await history.sync() == [])
  }

  @Test func manyRefusedCommitsAreApprovedAsOne() async throws {
    var history: MergeHistory = try await MergeHistory(.both)
    history.commit(api(replicas: 4), by: .console)
    for _ in 0..<PendingCommits.stepLimit { history.commit(by: .ada) }
    // Only the tip is validated, since the cost of all commits is quadratic.
    func errors(of history: MergeHistory) async throws -> [Diagnostic] {
      let inputs = RunInputs(
        source: history.source, cache: CompileCache(),
        clock: ReconcilerClock(now: { 0 }, offset: { _, _ in 0 }), options: ReconcileOptions(),
        reviews: .presumed, tip: history.tip)
      let judge = CommitJudge(inputs: inputs, live: LiveHistory(assumingAncestorsOf: nil))
      let verdict: CommitJudge.Verdict = try await judge.verdict(
        on: history.source.facts(of: history.tip), after: history.live)
      return verdict.compilation.diagnostics
    }
    history.commit(by: .ada, approving: [history.tip])
    let refusal: [Diagnostic] = try await errors(of: history)
    #expect(Set(refusal.map(\.code)) == [.ownerDenied, .signatureMissing])
    let range: String = "\(history.live)..\(history.tip)"
    #expect(refusal.allSatisfy { $0.hint?.contains("Configsync-Approve: \(range)") == true })
    let approval: CommitID = history.commit(by: .ada)
    history.source.commits[approval]?.trailers = [.init(key: "configsync-approve", value: range)]
    #expect(try await errors(of: history) == [])
  }
}
