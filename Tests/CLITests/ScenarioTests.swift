import Foundation
import TestSupport
import Testing

/// True if this user may give a process a network and mounts of its own.
private let mayMakeNamespaces = (try? execute("unshare", ["-rnm", "true"]))?.status == 0

extension Trait where Self == ConditionTrait {
  /// Skips a test that needs a network and mounts of its own where this user can't have them.
  static var needsNamespaces: Self { .enabled(if: mayMakeNamespaces, "'unshare -rnm' fails here") }
}

private func isInstalled(_ program: String) -> Bool {
  FileManager.default.fileExists(atPath: "\(repository.path)/.build-etcd/\(program)/bin/\(program)")
}

/// Runs a script that uses the program as its users do. `scenario.sh` prepares each.
private func run(_ scenario: String) async throws {
  let (status, output) = try await executeOnThread(
    repository.path + "/Scripts/scenario.sh",
    [scenario, configsyncProgram] + freePorts(8).map(String.init))
  // The cause precedes this marker, and the servers' logs follow it.
  let marker: String.Index =
    output.range(of: ": failed at line", options: .backwards)?.lowerBound ?? output.endIndex
  #expect(status == 0, "\(output[..<marker].suffix(4000))\(output[marker...].prefix(4000))")
}

/// The product's main job, from a commit to a service. `make test` runs these scenarios, and
/// `make integration` runs all others.
struct MainJobScenarioTests {
  @Test func commitsReachAService() async throws { try await run("Consumers/exec") }
  @Test func refusal() async throws { try await run("Health/sources") }
  @Test func failover() async throws { try await run("Failover/leader") }
  @Test func rollback() async throws { try await run("Recovery/rollback") }
  @Test func audit() async throws { try await run("Audit/compaction") }
  @Test func adoption() async throws { try await run("Import/adopt") }
  @Test func relay() async throws { try await run("Relays/outage") }
  @Test func promotion() async throws { try await run("Rollouts/01-good-commit") }
  @Test func withdrawal() async throws { try await run("Rollouts/02-rejection") }
}

@Suite(.integration, .serialized) struct SecretScenarioTests {
  @Test(arguments: ["git", "plaintext", "reconcile", "store", "backup"])
  func alone(_ name: String) async throws { try await run("Secrets/" + name) }

  @Test(
    .enabled(if: pythonOfClient("secrets") != nil), arguments: ["sops", "sops-forms", "url", "kms"])
  func withSOPSAndMoto(_ name: String) async throws { try await run("Secrets/" + name) }

  @Test(
    .enabled(if: pythonOfClient("secrets") != nil && isInstalled("vault")),
    arguments: ["vault", "vault-rotation", "leaks"])
  func withVault(_ name: String) async throws { try await run("Secrets/" + name) }
}

@Suite(.integration, .serialized) struct MistakeScenarioTests {
  @Test(arguments: ["file-flags", "ignored", "revoke", "denials"])
  func alone(_ name: String) async throws { try await run("Secrets/" + name) }
}

@Suite(.integration, .serialized) struct ConsumerScenarioTests {
  @Test(arguments: ["render", "scripts", "cache", "outages", "examples", "lock", "labels"])
  func alone(_ name: String) async throws { try await run("Consumers/" + name) }
}

@Suite(.integration, .serialized) struct FormatScenarioTests {
  @Test(
    .enabled(if: pythonOfClient("consumers") != nil),
    arguments: ["formats", "round-trip", "flags", "python", "etcd"])
  func withPackagesOfPyPI(_ name: String) async throws { try await run("Consumers/" + name) }
}

@Suite(.integration, .serialized) struct SidecarScenarioTests {
  @Test func outputs() async throws { try await run("Consumers/outputs") }

  @Test(.needsNamespaces) func mounts() async throws { try await run("Consumers/mounts") }

  @Test(.enabled(if: isInstalled("traefik"))) func withTraefik() async throws {
    try await run("Consumers/traefik")
  }

  @Test(arguments: ["supervisor", "stagger"])
  func exec(_ name: String) async throws { try await run("Consumers/" + name) }

  @Test(.needsNamespaces) func asProcessOne() async throws {
    try await run("Consumers/process-one")
  }
}

@Suite(.integration, .serialized) struct TypeScenarioTests {
  @Test(arguments: ["Consumers/types", "Console/types"])
  func alone(_ name: String) async throws { try await run(name) }

  @Test(.enabled(if: pythonOfClient("etcd3") != nil)) func onEtcd() async throws {
    try await run("Consumers/types-etcd")
  }
}

@Suite(.integration, .serialized) struct FailoverScenarioTests {
  @Test func refusals() async throws { try await run("Failover/refusals") }

  @Test(.needsNamespaces, arguments: ["addresses", "silence", "one-name"])
  func withThreeMembers(_ name: String) async throws { try await run("Failover/" + name) }
}

@Suite(.integration, .serialized) struct DaemonScenarioTests {
  @Test(arguments: ["stall", "descriptors", "soak", "directories"])
  func alone(_ name: String) async throws { try await run("Daemon/" + name) }

  @Test(.needsNamespaces) func asProcessOne() async throws { try await run("Daemon/orphans") }

  @Test(.enabled(if: isInstalled("git"))) func withACurrentGit() async throws {
    try await run("Daemon/git-formats")
  }
}

@Suite(.integration, .serialized) struct HealthScenarioTests {
  @Test(arguments: ["members", "records", "certificates", "backups", "team", "instances"])
  func alone(_ name: String) async throws { try await run("Health/" + name) }

  @Test(
    .enabled(
      if: FileManager.default.fileExists(
        atPath: repository.path + "/.build-etcd/prometheus/usr/bin/promtool")))
  func monitoring() async throws { try await run("Health/monitoring") }
}

@Suite(.integration, .serialized) struct CertificateScenarioTests {
  private static let etcd: String = repository.path + "/.build-etcd/newest/usr/bin/etcd"

  @Test func revocation() async throws { try await run("Health/revocation") }

  @Test(.enabled(if: FileManager.default.fileExists(atPath: etcd)))
  func verdictsAgreeWithEtcd() async throws {
    let script: String = repository.path + "/Tests/Certificates/differential.py"
    let (status, output) = try await executeOnThread(
      try #require(pythonOfClient("secrets")),
      ["-B", script, configsyncProgram, CertificateScenarioTests.etcd, "--quick"])
    #expect(status == 0, "\(output.suffix(4000))")
  }
}

@Suite(.integration, .serialized) struct AuditScenarioTests {
  @Test func questions() async throws { try await run("Audit/questions") }

  @Test func decisions() async throws { try await run("Audit/decisions") }

  @Test func people() async throws { try await run("Audit/people") }

  @Test func sealedLater() async throws { try await run("Audit/sealed-later") }

  @Test func predictions() async throws { try await run("Daemon/predictions") }

  @Test func costs() async throws { try await run("Audit/costs") }

  @Test(.enabled(if: pythonOfClient("etcd3") != nil)) func onEtcd() async throws {
    try await run("Audit/etcd")
  }
}

@Suite(.integration, .serialized) struct RecoveryScenarioTests {
  @Test func rollbackInATeam() async throws { try await run("Recovery/team-rollback") }

  @Test func rollbackInATerminal() async throws { try await run("Recovery/terminal") }

  @Test func scopeOfAnEmergency() async throws { try await run("Recovery/emergency-scope") }

  @Test func rollbackOfRules() async throws { try await run("Recovery/rules") }

  @Test func rollbackOfSharedRevisions() async throws { try await run("Recovery/shared-revisions") }

  @Test func rollbackOfSecrets() async throws { try await run("Recovery/secrets") }

  @Test func largeRollback() async throws { try await run("Recovery/large-rollback") }

  @Test func emergency() async throws { try await run("Recovery/emergency") }

  @Test func restore() async throws { try await run("Recovery/restore") }

  @Test func oneMember() async throws { try await run("Recovery/one-member") }

  @Test func rollbackFromRandomArguments() async throws { try await run("Recovery/rollback-model") }

  @Test func survivors() async throws { try await run("Recovery/survivors") }

  @Test func rollbackAtAFullQuota() async throws { try await run("Recovery/quota") }

  @Test func secretsOfTwoSources() async throws { try await run("Secrets/two-sources") }

  @Test func lostRecords() async throws { try await run("Recovery/lost-records") }

  @Test func costOfAccessChanges() async throws { try await run("Health/access") }
}

@Suite(.integration, .serialized) struct AccessScenarioTests {
  @Test(arguments: ["lockout", "secrets"])
  func alone(_ name: String) async throws { try await run("Access/" + name) }
}

@Suite(.integration, .serialized) struct MemberScenarioTests {
  @Test(arguments: [
    "lost-disk", "second-bootstrap", "auto-join", "issuers", "connections", "snapshots",
    "initial-admin",
  ])
  func alone(_ name: String) async throws { try await run("Members/" + name) }
}

@Suite(.integration) struct NetworkScenarioTests {
  @Test(.needsNamespaces, .enabled(if: isInstalled("traefik")))
  func behindAReverseProxy() async throws { try await run("Install/reverse-proxy") }
}

@Suite(.integration) struct RequiredCheckScenarioTests {
  @Test(.enabled(if: isInstalled("gitea"))) func withGitea() async throws {
    try await run("Forges/required-check")
  }
}

@Suite(.integration) struct RolloutCommandScenarioTests {
  @Test func inEachPhase() async throws { try await run("Rollouts/commands") }
  @Test func jobsAndPrograms() async throws { try await run("Rollouts/jobs") }
  @Test func besideADaemon() async throws { try await run("Rollouts/apply-beside-daemon") }
}

private let hasNewestEtcd: Bool = FileManager.default.fileExists(
  atPath: repository.path + "/.build-etcd/newest/usr/bin/etcd")

@Suite(.integration, .serialized) struct RelayScenarioTests {
  @Test(arguments: [
    "permissions", "limits", "history", "missing", "canary-restart", "restored-disk",
  ])
  func alone(_ name: String) async throws { try await run("Relays/" + name) }

  @Test(.enabled(if: hasNewestEtcd), arguments: ["restore", "etcd-permissions"])
  func inFrontOfEtcd(_ name: String) async throws { try await run("Relays/" + name) }

  @Test(.enabled(if: pythonOfClient("browser") != nil)) func inChromium() async throws {
    try await run("Relays/console")
  }
}

@Suite(.integration, .serialized) struct RelayedServiceScenarioTests {
  @Test(arguments: ["http", "languages", "python-rejects", "consul"])
  func overHTTP(_ name: String) async throws { try await run("Relays/" + name) }

  @Test func clientLibraries() async throws { try await run("Libraries/table") }

  @Test(.enabled(if: pythonOfClient("servers") != nil))
  func forkingServers() async throws { try await run("Libraries/servers") }

  @Test(
    .enabled(
      if: ["consul", "traefik", "vault"].allSatisfy(isInstalled) && pythonOfClient("consul") != nil),
    .needsNamespaces)
  func consulClients() async throws { try await run("Relays/consul-clients") }
}

@Suite(.integration, .serialized) struct CommandScenarioTests {
  @Test(arguments: ["Commands/arguments", "Commands/pipelines", "Consumers/roster"])
  func alone(_ name: String) async throws { try await run(name) }

  @Test(.needsNamespaces) func recommendedCommands() async throws {
    try await run("Commands/recommended")
  }
}

@Suite(.integration, .serialized) struct AuthorScenarioTests {
  @Test(arguments: ["set-push", "local", "same-as-cluster"])
  func alone(_ name: String) async throws { try await run("Authors/" + name) }

  @Test(.needsNamespaces) func dev() async throws { try await run("Authors/dev") }

  @Test(.enabled(if: isInstalled("helm") && pythonOfClient("consumers") != nil))
  func withHelmAndOtherParsers() async throws { try await run("Authors/set") }

  @Test(.enabled(if: isInstalled("gitea") && pythonOfClient("browser") != nil))
  func withGiteaAndChromium() async throws { try await run("Authors/pull-requests") }
}

@Suite(.integration) struct ImportScenarioTests {
  @Test func fromFilesAndAMember() async throws { try await run("Import/files") }

  @Test func yamlSpellings() async throws { try await run("Import/spellings") }

  @Test(.enabled(if: pythonOfClient("etcd3") != nil)) func fromADeadEtcd() async throws {
    try await run("Import/dead-etcd")
  }

  @Test(.enabled(if: pythonOfClient("etcd3") != nil)) func fromEtcd() async throws {
    try await run("Import/etcd")
  }
}

/// `make scenario NAME='Sink/*'` runs the other scenarios of the Kubernetes sink.
@Suite(.integration) struct SinkScenarioTests {
  @Test(
    .enabled(
      if: isInstalled("helm")
        && FileManager.default.fileExists(
          atPath: repository.path + "/.build-etcd/kubernetes/bin/kube-apiserver")
    ),
    .needsNamespaces)
  func aCommitRestartsAndACrashFallsBack() async throws { try await run("Sink/delivery") }
}

@Suite(.integration, .serialized) struct InstallScenarioTests {
  @Test(arguments: ["bootstrap", "bugreport", "migration"])
  func alone(_ name: String) async throws { try await run("Install/" + name) }

  @Test(
    .enabled(
      if: try execute("unshare", ["--mount", "mount", "-t", "tmpfs", "tmpfs", "/tmp"]).status == 0))
  func aFullDisk() async throws { try await run("Install/room") }

  @Test(.enabled(if: pythonOfClient("kubernetes") != nil && isInstalled("actionlint")))
  func pipelines() async throws {
    try await run("Install/pipelines")
  }

  @Test(.enabled(if: pythonOfClient("kubernetes") != nil && isInstalled("helm")))
  func chart() async throws { try await run("Install/chart") }

  @Test(
    .enabled(if: pythonOfClient("kubernetes") != nil && isInstalled("helm")),
    .needsNamespaces)
  func kubernetes() async throws { try await run("Install/kubernetes") }

  @Test(
    .enabled(
      if: FileManager.default.fileExists(
        atPath: repository.path + "/.build-etcd/newest/usr/bin/etcdutl")))
  func fromEtcdAndBack() async throws { try await run("Install/etcd") }
}

@Suite(.integration, .serialized) struct ConsoleScenarioTests {
  @Test(
    .enabled(if: pythonOfClient("browser") != nil),
    arguments: ["cluster", "signin", "etcd", "sources", "service"])
  func inChromium(_ name: String) async throws { try await run("Console/" + name) }

  @Test func endpoints() async throws { try await run("Console/endpoints") }

  @Test func behindAProxy() async throws { try await run("Console/proxy") }
}

@Suite(.integration, .serialized) struct LoginScenarioTests {
  @Test(.enabled(if: pythonOfClient("browser") != nil)) func withAStrictIssuer() async throws {
    try await run("Console/login")
  }

  @Test(.enabled(if: isInstalled("vault"))) func withVault() async throws {
    try await run("Console/sso-vault")
  }
}

@Suite(.integration) struct ContextScenarioTests {
  @Test func contextsAndCompletion() async throws { try await run("Install/contexts") }
}
