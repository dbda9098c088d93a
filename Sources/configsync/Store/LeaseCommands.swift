import ArgumentParser
import ConfigSyncClient
import Foundation
import Sidecar

struct LeaseCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "lease", abstract: "Manage leases.",
    discussion:
      "A key attached to a lease is deleted when the lease expires. Renew the lease to keep it.",
    subcommands: [Grant.self, Revoke.self, List.self, Show.self, KeepAlive.self])

  struct Grant: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "grant", abstract: "Grant a lease.",
      discussion: """
        Example:
          configsync lease grant 60
        """)
    @Argument(help: "The TTL: how long the lease lasts unless it is renewed.") var time: TimeSpan
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let wanted = Int64(time.seconds.rounded(.up))
      let (id, seconds) = try await cluster.withClient { try await $0.grantLease(seconds: wanted) }
      try form.show(LeaseAnswer(lease: hex(id), seconds: seconds)) {
        print("lease \(hex(id)) granted with a TTL of \(seconds) s")
      }
    }
  }

  struct Revoke: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "revoke", abstract: "Revoke a lease and delete its keys.",
      discussion: """
        Example:
          configsync lease revoke 3f2a9c5e
        """)
    @Argument(help: "The lease ID, in hexadecimal.") var id: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let id = try leaseID(id)
      try await cluster.withClient { try await $0.revokeLease(id) }
      try form.show(["lease": hex(id)]) { print("revoked \(hex(id))") }
    }
  }

  struct List: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List all leases.",
      discussion: """
        Example:
          configsync lease list
        """)
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let leases = try await cluster.withClient { try await $0.leases() }.map(hex)
      try form.show(["leases": leases]) { for id in leases { print(id) } }
    }
  }

  struct Show: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show", abstract: "Show a lease's remaining TTL and attached keys.",
      discussion: """
        Exits with 1 if the lease does not exist.

        Example:
          configsync lease show 3f2a9c5e
        """)
    @Argument(help: "The lease ID, in hexadecimal.") var id: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let id = try leaseID(id)
      guard let lease = try await cluster.withClient({ try await $0.lease(id) }) else {
        throw CommandFailure(.no, "lease \(hex(id)) not found")
      }
      let keys = lease.keys.map { String(decoding: $0, as: UTF8.self) }
      let answer = LeaseAnswer(
        lease: hex(id), seconds: lease.granted, secondsLeft: lease.left, keys: keys)
      try form.show(answer) {
        print("\(lease.left) s remaining of a TTL of \(lease.granted) s")
        for key in lease.keys { print(printableLine(key)) }
      }
    }
  }

  struct KeepAlive: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "keep-alive", abstract: "Keep renewing a lease until interrupted.",
      discussion: """
        Exits with 1 if the lease has expired or was revoked.

        Example:
          configsync lease keep-alive 3f2a9c5e
        """)
    @Argument(help: "The lease ID, in hexadecimal.") var id: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let (id, isJSON) = (try leaseID(id), form.output == .json)
      try await cluster.withClient { client in
        while true {
          guard let seconds = try await client.renewLease(id) else {
            throw CommandFailure(.no, "lease \(hex(id)) has expired or was revoked")
          }
          if isJSON {
            try printJSONLine(LeaseAnswer(lease: hex(id), seconds: seconds))
          } else {
            print("renewed for \(seconds) s")
          }
          fflush(nil)
          try await Task.sleep(for: .seconds(max(1, seconds / 3)))
        }
      }
    }
  }
}

struct LockCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "lock", abstract: "Run a command while holding a lock.",
    usage: "configsync lock <name> [--ttl <time>] -- <program> ...",
    discussion: """
      Acquires the lock, runs the command, and releases the lock when the process exits. Returns \
      the process's exit code. Signals are forwarded to the process; after SIGTERM, SIGINT, \
      SIGQUIT or SIGHUP, the lock is held until its child processes have also exited.

      If the lease is revoked or can't be renewed, the process receives SIGTERM, then SIGKILL \
      before the TTL expires, and configsync exits with 1. If configsync is killed, so is the \
      process.

      Example:
        configsync lock nightly -- ./backup.sh
      """)
  @Argument(help: "The lock name.") var name: String
  @Argument(parsing: .postTerminator, help: "The command to run and its arguments.")
  var program: [String]
  @Option(help: "How long until the lock is released if configsync is killed.")
  var ttl = TimeSpan(.seconds(10))
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    guard !program.isEmpty else { throw ValidationError("specify a program after --") }
    let (name, program, ttl) = (name, program, Int64(ttl.seconds.rounded(.up)))
    let outcome: LockOutcome = try await cluster.withClient { client in
      try await LockHolder.run(program, holding: name, ttlSeconds: ttl, client: client)
    }
    switch outcome {
    case .lost(let reason): throw CommandFailure(.no, "lost the lock: \(reason)")
    case .interrupted(let signal): LockCommand.exit(status: 128 + signal, after: signal)
    case .exited(let status, let signal): LockCommand.exit(status: status, after: signal)
    }
  }

  /// Exits with the program's status. A shell aborts its script at Ctrl-C only if the command was killed
  /// by SIGINT, so that signal is raised again.
  private static func exit(status: Int32, after received: Int32?) -> Never {
    if received == SIGINT, status == 128 + SIGINT {
      signal(SIGINT, SIG_DFL)
      kill(getpid(), SIGINT)
    }
    Foundation.exit(status)
  }
}

private func hex(_ id: Int64) -> String { String(UInt64(bitPattern: id), radix: 16) }

/// JSON output of the `lease` commands.
private struct LeaseAnswer: Encodable {
  var lease: String
  var seconds: Int64
  var secondsLeft: Int64?
  var keys: [String]?
}

/// Returns the id of a lease that a user has typed.
func leaseID(_ text: String) throws -> Int64 {
  guard let id = UInt64(text, radix: 16) else {
    throw CommandFailure(.unknown, "'\(printableLine(text))' is not a hexadecimal lease ID")
  }
  return Int64(bitPattern: id)
}
