import Checkout
import Daemon
import Foundation
import GitSource
import Testing

@testable import Bootstrap

struct BootstrapTests {
  private static let day: TimeInterval = 86_400

  private func state(hosts: String = "a.example.com,10.0.0.2,c=[fd00::3]") throws -> BootstrapState
  {
    BootstrapState(
      name: "prod", token: "prod-token", hosts: try BootstrapHost.list(hosts),
      repository: "https://git.example.com/config.git")
  }

  @Test(arguments: [
    ["CS1.Example.com", "cs1.example.com", "cs1.example.com:1", "0.0.0.0:1"],
    ["10.0.0.1", "10.0.0.1", "10.0.0.1:1", "10.0.0.1:1"],
    ["fd00::1", "ip6-fd00--1", "[fd00::1]:1", "[fd00::1]:1"],
    ["East=[FD00::1]", "East", "[fd00::1]:1", "[fd00::1]:1"],
  ])
  func aHostHasANameAndAddresses(row: [String]) throws {
    let host: BootstrapHost = try BootstrapHost(row[0])
    #expect([host.name, host.authority(port: 1), host.listener(port: 1)] == Array(row[1...]))
  }

  @Test(arguments: [
    "", "https://a", "a:2379", "root@a", "10.0.0.256", "0.0.0.0", "::", "fe80::1%eth0", "-a",
    "a..b",
    "a b", "a'b", "../a", "*.example.com", "=a", "a=", "a=b=c", "a,A", "x=a,x=b", "x=a,y=a",
    "fd00::1,fd00:0::1", "a,b,c,d,e,f,g,h,i,j",
  ])
  func anInvalidHostListIsRefused(text: String) {
    #expect(throws: OperationError.self) { try BootstrapHost.list(text) }
  }

  @Test func aMemberOfARunningClusterNeverBootstraps() throws {
    var state: BootstrapState = try state()
    let host: BootstrapHost = state.hosts[0]
    #expect(state.memberEnvironment(of: host).contains("_CLUSTER_STATE=new\n"))
    #expect(state.memberEnvironment(of: host).contains("_BOOTSTRAP_REQUIRES=all\n"))
    state.phase = .running
    #expect(state.memberEnvironment(of: host).contains("_CLUSTER_STATE=existing\n"))
  }

  @Test func aMovedMemberIsUpdatedAndNotRemoved() throws {
    let steps: [String] = try state(hosts: "a=x,b=moved,d=w")
      .membershipSteps(after: BootstrapHost.list("a=x,b=y,c=z"), root: "/prod")
    #expect(
      steps.map { $0.components(separatedBy: "  #")[0] } == [
        "configsync member update b --peer-urls 'https://moved:2380'",
        "configsync member add d --peer-urls 'https://w:2380' --learner",
        "ssh root@w sh < /prod/install/w.sh",
        "until configsync member promote d; do sleep 2; done", "configsync member remove c",
      ])
  }

  @Test func theSharedNameStandsForRelaysOnlyIfEveryMemberHasOne() throws {
    var state: BootstrapState = try state(hosts: "x,y,z")
    state.sharedName = try BootstrapHost("config.example.com")
    #expect(state.serviceEndpoints == ["https://config.example.com:2379"])
    state.relays = try BootstrapHost.list("x,w")
    #expect(state.relayURLs == ["https://x:2391", "https://w:2391"])
    state.relays = try BootstrapHost.list("x,y,z,w")
    #expect(state.relayURLs == ["https://config.example.com:2391", "https://w:2391"])
  }

  @Test func theReconcilersFileKeepsAnyText() throws {
    var state: BootstrapState = try state()
    state.source = "1.0"
    state.branch = "release/#1"
    state.gitUser = "a\"b: \\c"
    state.credentialFiles = ["passwordFile": "git-token"]
    let (file, diagnostics) = DaemonFileReader.read(Array(state.reconcilerFile.utf8), named: "run")
    #expect(diagnostics.isEmpty)
    let source: DaemonFile.Source = try #require(file?.sources.first)
    #expect([source.name, source.branch] == ["1.0", "release/#1"])
    #expect(source.credentials.user == state.gitUser)
    #expect(source.credentials.passwordFile == "/etc/configsync/git-token")
  }

  @Test func certificatesExpireApartAndAreRenewedInTheirLastQuarter() throws {
    let root: String = NSTemporaryDirectory() + "/bootstrap-\(UInt32.random(in: 0 ... .max))"
    defer { try? FileManager.default.removeItem(atPath: root) }
    let directory: BootstrapDirectory = try BootstrapDirectory.create(
      root, terminal: BootstrapTerminal())
    let state: BootstrapState = try state()
    #expect((0...3).map(state.validDays) == [365, 395, 425, 455])
    let start: Date = Date(timeIntervalSince1970: Date().timeIntervalSince1970.rounded())
    /// Returns the day of the first expiry after a run on the given day.
    func expiry(afterRunOn day: Double) throws -> Double {
      try directory.maintainCertificates(of: state, renewalMargin: nil, now: start + day * Self.day)
        .expiry.timeIntervalSince(start) / Self.day
    }
    #expect(try expiry(afterRunOn: 0) == 365)
    let key: String = try directory.read("hosts/fd00::3/member.key")
    #expect(try expiry(afterRunOn: 270) == 365)
    #expect(try expiry(afterRunOn: 280) == 645)
    // Expired certificates are renewed, too, but not beyond the CA's own expiry.
    #expect(try expiry(afterRunOn: 3500) == 3650)
    #expect(throws: OperationError.self) { try expiry(afterRunOn: 3651) }
    #expect(try directory.read("hosts/fd00::3/member.key") == key)
  }
}
