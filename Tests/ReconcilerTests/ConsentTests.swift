import RecordModel
import Synchronization
import Testing

@testable import Reconciler

/// Changes that lose keys need their own author's consent.
struct ConsentTests {
  private static let spring: String = """
    apiVersion: configsync/v1
    compose: [{key: "{env}", merge: spring, files: [base.yml, "app-{env}.yml"]}]
    """

  private func refusals(of subject: String, by author: String = "a@b", in gate: GateFixture)
    async throws -> [DiagnosticCode]
  {
    var commit: CommitID?
    gate.source.change { commit = $0.commit(gate.files, subject, by: author) }
    try await gate.run()
    return try gate.refused[#require(commit)] ?? []
  }

  @Test func aLowerLayerMayRenameAKey() async throws {
    let gate = try await GateFixture([
      "configsync.yaml": Self.spring, "base.yml": "a: 1", "app-qa.yml": "maxSize: 2",
    ])
    gate.files["base.yml"] = "a: 1\nmax-size: 1"
    #expect(try await refusals(of: "A default", in: gate) == [])
    #expect(gate.target.content["/qa/max-size"] == "2")
  }

  @Test(arguments: [
    ("app-qa.yml", "Promote", [DiagnosticCode.layerRemoved]),
    ("app-qa.yml", "Revert to the defaults", [.layerRemoved]),
    ("app-qa.yml", "Retire qa [allow-prune]", []), ("app-eu.yml", "Revert \"Add eu\"", []),
    ("app-eu.yml", "Back out", [.layerRemoved]),
  ])
  func onlyARollbackRemovesAnEnvironmentWithoutConsent(
    file: String, subject: String, codes: [DiagnosticCode]
  ) async throws {
    let gate = try await GateFixture([
      "configsync.yaml": Self.spring, "base.yml": "a: 1", "app-qa.yml": "a: 2",
    ])
    gate.files["app-eu.yml"] = "a: 3"
    #expect(try await refusals(of: "Add eu", in: gate) == [])
    gate.files[file] = nil
    #expect(try await refusals(of: subject, in: gate) == codes)
  }

  @Test func consentDoesNotReleaseAnotherTeamsDeletion() async throws {
    let gate = try await GateFixture([
      "configsync.yaml": "apiVersion: configsync/v1\nprune: {maxDeletes: 0}"
    ])
    gate.files["production/api.yaml"] = nil
    #expect(try await refusals(of: "Oops", by: "ada@b", in: gate) == [.pruneLimit])
    gate.files["production/web.yaml"] = nil
    #expect(
      try await refusals(of: "Retire web [allow-prune]", by: "bob@b", in: gate) == [.pruneLimit])
    #expect(try await refusals(of: "Confirm both [allow-prune]", by: "bob@b", in: gate) == [])
    #expect(gate.live == "- - 0")
  }

  @Test func aValueThatConsumersRejectedIsStagedAgain() async throws {
    let gate = try await GateFixture()
    var record = ConsumerRecord(instance: "api-1", prefix: "/production/api/")
    record.rejected = .init(revision: gate.target.revision, keys: 1, since: "t")
    let key: String = ReservedKeys.consumer(of: record.prefix, lease: 1)
    gate.target.put(key, String(decoding: try ReservedKeys.encode(record), as: UTF8.self))
    gate.target.state.withLock { $0.items[Array(key.utf8)]?.lease = 1 }
    gate.commit(["api": 1])
    try await gate.run()
    try await gate.pass()
    let again: CommitID = gate.commit(["api": 0])
    try await gate.run()
    #expect(gate.batch == [again] && gate.live == "1 0 0")
  }
}
