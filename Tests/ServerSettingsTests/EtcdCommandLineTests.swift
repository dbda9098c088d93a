import ServerSettings
import Testing

/// Tests of flags, variables and configuration files that were written for etcd.
struct EtcdCommandLineTests {
  private func arguments(
    _ written: [String], _ environment: [String: String] = [:], file: String = ""
  ) throws -> [String] {
    try EtcdCommandLine(written, environment: environment, load: { _ in Array(file.utf8) })
      .arguments
  }

  @Test func flagsWithoutAnEffectAreTakenWithANotice() throws {
    let found = try EtcdCommandLine([
      "--name", "a", "--logger=zap", "--pre-vote", "--strict-reconfig-check=false", "-data-dir=d",
      "--enable-v2", "--log-outputs", "stderr", "--auto-tls=false", "--source", "x", "-h",
    ])
    #expect(found.arguments == ["--name=a", "--data-dir=d", "--source", "x", "-h"])
    #expect(found.notices.count == 5 && found.notices[0].contains("--logger"))
  }

  @Test func namesAndWordsOfOtherVersionsAreTheOwnOnes() throws {
    #expect(
      try arguments([
        "--experimental-watch-progress-notify-interval=5s", "--log-level=warn",
        "--experimental-corrupt-check-time", "4h", "--force-new-cluster=false",
      ]) == [
        "--watch-progress-notify-interval=5s", "--log-level=warning", "--corrupt-check-time=4h",
      ])
    #expect(try arguments([], ["ETCD_FORCE_NEW_CLUSTER": "true"]) == ["--force-new-cluster"])
    #expect(
      try arguments(["--peer-auto-tls", "--auto-tls=true"]) == ["--peer-auto-tls", "--auto-tls"])
  }

  @Test(arguments: [
    ["--client-cert-file=x"], ["--proxy=on"],
    ["--wal-dir", "w"],
    ["--pre-vote=yes"], ["--logger"], ["--discovery-srv", "example.com"],
  ])
  func whatWouldNotBeDoneIsRefused(written: [String]) {
    #expect(throws: ServerSettingsError.self) { try arguments(written) }
  }

  @Test func variablesCountWhereNothingElseIsSaid() throws {
    let environment = [
      "ETCD_NAME": "e", "ETCD_DATA_DIR": "d", "CONFIGSYNC_DATA_DIR": "c", "ETCD_LOGGER": "zap",
      "ETCD_PORT": "tcp://10.0.0.1:2379", "ETCD_SNAPSHOT_COUNT": "",
    ]
    #expect(try arguments([], environment) == ["--name=e"])
    #expect(try arguments(["--name=f"], environment) == ["--name=f"])
  }

  @Test func aFileStandsForAllOfEtcdsFlags() throws {
    let file = """
      name: 'm1'
      data-dir: /var/lib/x
      heartbeat-interval: 100
      initial-cluster-token: null
      experimental-corrupt-check-time: 5000000000
      log-outputs: [stderr]
      strict-reconfig-check: yes
      client-transport-security:
        client-cert-auth: false
        cert-file: server.pem
        crl-file:
      peer-transport-security:
        allowed-cn: etcd
      """
    let found = try arguments(
      ["--name=x", "--config-file", "f.yml", "--source=s"], ["ETCD_DATA_DIR": "no"], file: file)
    #expect(
      found == [
        "--source=s", "--name=m1", "--data-dir=/var/lib/x", "--heartbeat-interval=100",
        "--corrupt-check-time=5.0s", "--cert-file=server.pem", "--peer-cert-allowed-cn=etcd",
      ])
    for (file, reason) in [
      ("client-transport-security: {client-cert-file: x}", "--cert-file"), ("nmae: x", "f.yml:1"),
      ("[1]", "map"), ("a: [", "f.yml:1"),
    ] {
      let failure = #expect(throws: ServerSettingsError.self) {
        try arguments([], ["ETCD_CONFIG_FILE": "f.yml"], file: file)
      }
      #expect(
        failure?.description.contains(reason) == true, "\(file): \(failure?.description ?? "")")
    }
  }
}
