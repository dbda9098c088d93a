import Foundation
import Testing

@testable import Bootstrap

struct StepsTests {
  private func running(on hosts: String) throws -> BootstrapState {
    var state = BootstrapState(
      name: "prod", token: "prod-token", hosts: try BootstrapHost.list(hosts),
      repository: "https://git.example.com/config.git")
    state.phase = .running
    return state
  }

  private func changing(_ state: BootstrapState, to hosts: String) throws -> BootstrapState {
    var request = BootstrapRequest()
    request.hosts = hosts
    request.changeHosts = true
    var changed: BootstrapState = state
    try request.update(&changed)
    return changed
  }

  @Test func theOldHostStaysReachableUntilTheMoveIsFinished() throws {
    let before: BootstrapState = try running(on: "old")
    let moving: BootstrapState = try changing(before, to: "new")
    #expect(moving.adminEndpoints == ["https://old:2379", "https://new:2379"])
    #expect(
      moving.memberEnvironment(of: moving.hosts[0])
        .contains("_CLUSTER=old=https://old:2380,new=https://new:2380\n"))
    let steps: [String] = moving.nextSteps(after: before, root: "/prod")
    #expect(steps.contains { $0.hasPrefix("for h in old;") && $0.contains("disable --now") })
    #expect(steps.last == "configsync bootstrap finish --dir /prod")
    #expect(moving.nextSteps(after: moving, root: "/prod") == steps)
    #expect(try changing(moving, to: "old") == before)
  }

  @Test func aMoveAndARestoreBothStopTheOldRelay() throws {
    var before: BootstrapState = try running(on: "old")
    before.relays = before.hosts
    var after: BootstrapState = try running(on: "new")
    after.relays = after.hosts
    let stop: String = "for h in old; do ssh root@$h systemctl disable --now configsync-relay; done"
    for steps in [after.nextSteps(after:root:), after.restoreSteps(after:root:)] {
      #expect(steps(before, "/prod").contains { $0.hasPrefix(stop) })
      #expect(!steps(after, "/prod").contains { $0.contains("disable") })
    }
  }

  @Test func aRelayRestartsOnlyAfterItsNewPrefixIsGranted() throws {
    var before: BootstrapState = try running(on: "a")
    before.prefix = "/acme/"
    before.relays = before.hosts
    var after: BootstrapState = before
    after.relayPrefixes = ["/acme/"]
    #expect(after.nextSteps(after: before, root: "/prod").count == 1)
    after.relayPrefixes = ["/acme/", "/billing/"]
    #expect(
      after.nextSteps(after: before, root: "/prod").suffix(2) == [
        "configsync bootstrap finish --dir /prod",
        "for h in a; do ssh root@$h systemctl restart configsync-relay; done",
      ])
  }

  @Test func aRestoreChangesTheClusterTokenButNotTheHostsIdentity() throws {
    var state: BootstrapState = try running(on: "a")
    state.restores = [.init(token: "restored-x", replacedCluster: 1, hosts: ["a"])]
    #expect(state.memberEnvironment(of: state.hosts[0]).contains("_TOKEN=restored-x\n"))
    #expect(
      InstallScript(for: state.hosts[0], of: state).text(numbered: 1).contains("(prod-token)"))
  }
}
