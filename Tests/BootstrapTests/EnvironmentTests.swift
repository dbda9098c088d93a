import Checkout
import ConfigModel
import Foundation
import Testing

@testable import Bootstrap

struct EnvironmentTests {
  private func state() throws -> BootstrapState {
    BootstrapState(
      name: "prod", token: "prod-token", hosts: try BootstrapHost.list("a.example.com"),
      repository: "https://git.example.com/config.git")
  }

  private func stagingState() throws -> BootstrapState {
    var request = BootstrapRequest()
    request.source = "staging"
    request.only = try KeyFilter(["/staging/"])
    var state = try state()
    state.sealTo = "staging.pub"
    try request.updateSource(of: &state, repositoryName: "acme")
    state.phase = .running
    return state
  }

  @Test func aStateWithoutTheFlagsLacksTheirFields() throws {
    var state = try state()
    try BootstrapRequest().updateSource(of: &state, repositoryName: "acme")
    let text = String(decoding: try JSONEncoder().encode(state), as: UTF8.self)
    #expect(state.source == "acme" && state.version == 3)
    #expect(!["only", "secretRepository", "sealTo"].contains { text.contains($0) })
  }

  @Test func aLaterRunKeepsTheSource() throws {
    var state = try stagingState()
    try BootstrapRequest().updateSource(of: &state, repositoryName: "acme")
    #expect(try state == stagingState())
    #expect(state.secretRepository == "acme" && state.version == 3)
  }

  @Test func aRunningSourceCannotBeRenamed() throws {
    var request = BootstrapRequest()
    request.source = "other"
    var state = try stagingState()
    #expect(throws: OperationError.self) {
      try request.updateSource(of: &state, repositoryName: "acme")
    }
  }

  @Test func aChangeOfTheEntriesIsRecordedBeforeItIsInstalled() throws {
    let previous = try stagingState()
    var state = previous
    state.only = ["/*/staging/"]
    #expect(
      state.nextSteps(after: previous, root: "/prod").first
        == "configsync source set staging --context prod --only '/*/staging/' --reason TEXT")
  }

  @Test func theEntriesNarrowThePrefixAndMustBeInsideIt() throws {
    let state = try stagingState()
    #expect(try state.sourcePrefix(within: ConfigPath(key: "/").folder).inside == "/staging/")
    #expect(throws: OperationError.self) {
      try state.sourcePrefix(within: ConfigPath(key: "/acme/").folder)
    }
  }
}
