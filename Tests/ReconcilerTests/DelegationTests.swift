import RecordModel
import Testing

@testable import Reconciler

struct DelegationTests {
  @Test(arguments: [
    ("owners: {/new/: [ada@b]}", "/new/", DiagnosticCode.ownerDenied),
    ("protect: [/dev/api/v]", "/dev/", .pruneProtected),
  ])
  func aDelegationBypassesNoRule(rule: String, prefix: String, code: DiagnosticCode) async throws {
    let gate = try await GateFixture(["configsync.yaml": GateFixture.settings + rule])
    gate.files["dev/api.yaml"] = nil
    let commit: CommitID = gate.commit(files: [
      "configsync.yaml": GateFixture.settings + rule + "\ndelegate: [\(prefix)]"
    ])
    try await gate.run()
    #expect(gate.refused[commit] == [code])
  }

  @Test func aDelegatedPrefixIsNeitherStagedNorDeleted() async throws {
    let gate = try await GateFixture()
    gate.files["production/web.yaml"] = nil
    let handover: CommitID = gate.commit(files: [
      "configsync.yaml": GateFixture.settings + "delegate: [/production/web/]"
    ])
    try await gate.run()
    #expect(gate.applied(handover) != nil && gate.live == "0 0 0")
    gate.target.put("/production/web/v", "7")
    gate.target.put(".candidate:/production/web/v", "+8")
    gate.restart()
    gate.commit(["api": 1])
    try await gate.run()
    try await gate.pass()
    #expect(gate.live == "1 7 0" && gate.candidate == ["/production/web/v": "+8"])
    let intrusion: CommitID = gate.commit(["web": 1])
    try await gate.run()
    #expect(gate.refused[intrusion] == [.keyDelegated])
  }
}
