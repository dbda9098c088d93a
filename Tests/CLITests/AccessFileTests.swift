import TestSupport
import Testing

/// Tests of access.yaml with real stores: in a cluster of this program the roles change together with
/// the keys, and in etcd after them.
@Suite(.onSeparateThreads) struct AccessFileTests {
  private static let access = """
    apiVersion: configsync/v1
    roles:
      api: [{prefix: /production/api/, access: read}]
      oncall: [{prefix: /, access: read}, {prefix: /staging/, access: readwrite}]
    bindings:
      - {role: api, identities: [spiffe://acme/user/api]}
      - {role: oncall, identities: [ada, bob]}

    """

  private func check(_ endpoint: String) throws {
    let repository = try GitFixture()
    try repository.commit(["production/api.yaml": "x: 1\n", "access.yaml": Self.access], "First")
    func run(_ arguments: String...) throws -> (status: Int32, output: String) {
      try execute(
        configsyncProgram, arguments + ["--endpoints", endpoint], environment: ["NO_COLOR": "1"])
    }
    let plan = try run("plan", "--repo", repository.path)
    #expect(
      plan.status == 1 && plan.output.contains("+ ada, a new user, gains /staging/ (readwrite)"))
    #expect(try run("apply", "--repo", repository.path).status == 0)
    #expect(try run("auth", "user", "show", "spiffe://acme/user/api").output == "api\n")
    #expect(try run("auth", "role", "show", "api").output.contains("/production/api/"))
    #expect(try run("plan", "--repo", repository.path).status == 0, "nothing is left to do")

    let next = Self.access.replacing(", bob", with: "").replacing("readwrite", with: "read")
    try repository.commit(["access.yaml": next], "Bob leaves")
    let applied = try run("apply", "--repo", repository.path)
    #expect(applied.output.contains("bob loses / (read)"), "\(applied.output)")
    #expect(applied.output.contains("ada: /staging/ readwrite → read"))
    #expect(try run("auth", "user", "show", "bob").output.isEmpty)

    #expect(try run("auth", "user", "give-role", "bob", "oncall").status == 0)
    let corrected = try run("apply", "--repo", repository.path)
    #expect(corrected.output.contains("users and roles differ from access.yaml"))
    #expect(try run("auth", "user", "show", "bob").output.isEmpty)

    try repository.run("rm", "-q", "access.yaml")
    try repository.commit([:], "No roles")
    #expect(try run("apply", "--repo", repository.path).status == 0)
    #expect(try run("auth", "role", "list").output.isEmpty)
  }

  @Test func rolesComeFromGit() async throws {
    let cluster = try ProcessCluster(["a"])
    try cluster.start("a")
    try await cluster.command("member", "list")
    try check(cluster.client("a"))
  }

  @Test(.integration, .enabled(if: DaemonProcessTests.etcd != nil)) func rolesOfAnEtcdComeFromGit()
    throws
  {
    let folder = try TemporaryFolder()
    let ports = try freePorts(2)
    let urls = ports.map { "http://127.0.0.1:\($0)" }
    let etcd = try ServerProcess(
      try #require(DaemonProcessTests.etcd),
      [
        "--data-dir", folder.path + "/etcd", "--listen-client-urls", urls[0],
        "--advertise-client-urls", urls[0], "--listen-peer-urls", urls[1], "--log-level", "error",
      ], port: ports[0], log: folder.path + "/etcd.log")
    try withExtendedLifetime(etcd) { try check(urls[0]) }
  }
}
