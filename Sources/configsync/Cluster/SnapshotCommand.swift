import Administration
import ArgumentParser
import ConfigSyncClient
import Daemon
import Foundation
import HostSystem
import Records
import Server
import Synchronization

struct SnapshotCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "snapshot", abstract: "Back up and restore a cluster.",
    discussion: """
      Example (restore a single-member cluster):
        configsync snapshot save backup.snapshot
        configsync snapshot restore backup.snapshot --data-dir restored
        configsync server --data-dir restored --initial-cluster-token restored
      """,
    subcommands: [Save.self, Status.self, Restore.self])

  struct Save: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "save", abstract: "Save a snapshot of one member to a file.",
      discussion: """
        The file appears only after it is complete and synced to disk.

        The snapshot is taken from a member that is confirmed to be up to date. If the cluster has \
        lost quorum, it is taken from the most up-to-date member that responds, with a warning \
        that it may be outdated.

        Examples:
          configsync snapshot save backup.snapshot
          configsync snapshot save --format etcd backup.db
        """)
    /// Bytes after which the progress is shown anew.
    private static let shownBytes = 16 << 20

    @Argument(help: "The snapshot file.") var file: String
    @Option(
      help:
        "The snapshot format, named after the tool that will restore it. configsync restores both.")
    var format = Format.configsync
    @Flag(
      help:
        "With --format etcd: write encrypted keys as plaintext, because etcd can't decrypt them.")
    var decrypt = false
    @Option(
      help: """
        Record the result in the cluster, which reports a problem if this backup fails, or if no \
        later one succeeds within this time, such as 26h. 0: record nothing.
        """)
    var backupMaxAge: TimeSpan = environment("BACKUP_MAX_AGE", TimeSpan(.zero))
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    enum Format: String, ExpressibleByArgument, CaseIterable { case configsync, etcd }

    func validate() throws {
      guard format == .etcd || !decrypt else {
        throw ValidationError("--decrypt needs --format etcd")
      }
    }

    /// Replaces a saved snapshot by one of etcd.
    private func convert(_ path: String, by client: ConfigClient) async throws {
      try await SnapshotFile(path).exportForEtcd(to: path) { key, revision in
        let name = printableLine(String(decoding: key, as: UTF8.self))
        guard decrypt else {
          throw CommandFailure(
            .no,
            "nothing was saved: '\(name)' is encrypted, and etcd can't decrypt it. --decrypt "
              + "writes all secrets and their previous values in plaintext")
        }
        guard let item = try await client.range(.key(key), at: revision).items.first else {
          throw CommandFailure(.unknown, "the cluster has no '\(name)' at revision \(revision)")
        }
        return item.value
      }
    }

    func run() async throws {
      do {
        let isCurrent: Bool = try await save()
        await record(failure: isCurrent ? nil : "the snapshot may be outdated")
      } catch {
        await record(failure: CommandFailure(error, user: nil).description)
        throw error
      }
    }

    /// If the record can't be written, the backup becomes overdue instead.
    private func record(failure: String?) async {
      guard backupMaxAge.duration > .zero else { return }
      let now = Int64(Date().timeIntervalSince1970)
      let attempt = BackupRecord.Attempt(
        at: now, host: ConsumerSettings.host, detail: failure ?? URL(fileURLWithPath: file).path)
      do {
        try await cluster.withClient { client in
          try await client.record(
            attempt, hasFailed: failure != nil, expectedWithin: backupMaxAge.duration, now: now)
        }
      } catch {
        PrivateData.warn("the result of this backup could not be recorded: \(error)")
      }
    }

    /// Returns false if the snapshot may be outdated.
    private func save() async throws -> Bool {
      let path = file
      guard !FileManager.default.fileExists(atPath: path) else {
        throw CommandFailure(.unknown, "\(path) already exists")
      }
      let partial = path + ".part"
      guard !FileManager.default.fileExists(atPath: partial) else {
        throw CommandFailure(
          .unknown,
          """
          \(partial) already exists: another snapshot is being saved, or was interrupted. If it \
          was interrupted, remove the file
          """)
      }
      let staged: StagedFile = try StagedFile([], creating: path, stagingPath: partial)
      do {
        let target: FileHandle = try FileHandle(forWritingTo: URL(fileURLWithPath: staged.path))
        let writing = Mutex((file: target, bytes: 0))
        let freshness: SnapshotFreshness = try await cluster.withClient { client in
          let freshness: SnapshotFreshness = try await client.snapshotReportingFreshness { blob in
            try writing.withLock { target in
              try target.file.write(contentsOf: Data(blob))
              let before = target.bytes / Save.shownBytes
              target.bytes += blob.count
              guard target.bytes / Save.shownBytes > before else { return }
              ProgressLine.show("saved \(target.bytes >> 20) MiB")
            }
          }
          if format == .etcd { try await convert(partial, by: client) }
          return freshness
        }
        ProgressLine.clear()
        try target.close()
        let facts = try SnapshotFile(partial).inspect()
        try staged.commit()
        PrivateData.ignore(file: path)
        var answer: SnapshotAnswer = SnapshotAnswer(path, facts)
        if case .possiblyStale(let endpoint, let reason) = freshness {
          answer.mayBeStale = true
          printError(
            "warning: this snapshot may be outdated: \(endpoint) could not confirm with a quorum that it is up to "
              + "date (\(reason)). If other members are running, save again with all of them in --endpoints"
          )
        }
        try form.show(answer) {
          print("saved \(path): revision \(facts.revision), \(facts.keys) keys")
        }
        return answer.mayBeStale == nil
      } catch {
        throw CommandFailure(error, user: nil)
      }
    }
  }

  struct Status: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "status", abstract: "Verify a snapshot and summarize its contents.",
      discussion: """
        Example:
          configsync snapshot status backup.snapshot
        """)
    @Argument(help: "The snapshot file.") var file: String
    @OptionGroup var hash: HashOptions
    @OptionGroup var form: OutputOptions

    func run() async throws {
      let facts = try checkingSnapshot { try hash.snapshot(at: file).inspect() }
      hash.warn(about: facts)
      try form.show(SnapshotAnswer(file, facts)) {
        print(
          """
          revision   \(facts.revision)
          compacted  \(facts.compactRevision)
          keys       \(facts.keys)
          bytes      \(facts.bytes)
          cluster    \(String(facts.cluster, radix: 16))
          """)
      }
    }
  }

  struct Restore: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "restore",
      abstract: "Restore a snapshot to a data directory for a member of a new cluster.",
      discussion: """
        Also accepts etcd 3.4 and 3.5 snapshots and, with --skip-hash-check, etcd's member/snap/db \
        file. Run the command once for each member, with the same flags as its server. The \
        restored cluster gets a new ID, so members and clients can't mistake it for the old one.

        Restored sources are suspended until you run 'configsync resume'.

        Example:
          configsync snapshot restore backup.snapshot --data-dir restored
        """)
    @Argument(help: "The snapshot file.") var file: String
    @Option(help: "The member's name.") var name = "default"
    @Option(help: "The data directory to create. Default: NAME.configsync.") var dataDir = ""
    @Option(help: "The member's peer URLs, comma-separated.")
    var initialAdvertisePeerUrls = "http://localhost:2380"
    @Option(help: "NAME=URL for each member, comma-separated. Default: only this member.")
    var initialCluster = ""
    @Option(help: "The new cluster's token, which must differ from the old cluster's.")
    var initialClusterToken = "restored"
    @OptionGroup var form: OutputOptions
    @Option(
      help: """
        Advance the revision by this amount and compact all earlier revisions, so that watching \
        etcd clients are told to reload instead of missing changes. Must exceed the number of \
        revisions written since the backup, and be the same for every member.
        """)
    var bumpRevision: Int64 = 0
    @OptionGroup var hash: HashOptions

    func validate() throws {
      guard (0...SnapshotFile.mostSkipped).contains(bumpRevision) else {
        throw ValidationError("--bump-revision must be between 0 and \(SnapshotFile.mostSkipped)")
      }
    }

    func run() async throws {
      var options = ServerOptions()
      options.name = name
      options.dataDirectory = dataDir.isEmpty ? "\(name).configsync" : dataDir
      options.initialAdvertisePeerURLs = initialAdvertisePeerUrls.commaSeparated
      options.initialCluster = initialCluster
      options.initialClusterToken = initialClusterToken
      let ignoreData: () -> Void = PrivateData.ignoring(
        directory: options.dataDirectory, entries: PrivateData.memberEntries)
      let facts = try checkingSnapshot {
        try hash.snapshot(at: file).restore(options, skipping: bumpRevision)
      }
      ignoreData()
      hash.warn(about: facts)

      printError(
        "note: sources in this backup stay suspended, because it lacks later rejections and "
          + "suspensions. Once the cluster runs, check 'configsync plan --source NAME', reject any bad commit "
          + "again, and run 'configsync resume --source NAME --reason TEXT'")
      try form.show(SnapshotAnswer(options.dataDirectory, facts)) {
        print(
          """
          restored \(options.dataDirectory): revision \(facts.revision + bumpRevision), \(facts.keys) keys
          Start it with:
            configsync server --name \(name) --data-dir \(options.dataDirectory) \\
              --listen-peer-urls \(initialAdvertisePeerUrls) \\
              --initial-advertise-peer-urls \(initialAdvertisePeerUrls) \\
              \(initialCluster.isEmpty ? "" : "--initial-cluster \(initialCluster) ")--initial-cluster-token \(initialClusterToken)
          """)
        initialAdvertisePeerUrls.commaSeparated.first.flatMap(noteOnExposure).map { print($0) }
      }
    }
  }
}

extension SnapshotCommand {
  /// The flag with which `status` and `restore` read the database of a stopped etcd.
  struct HashOptions: ParsableArguments {
    @Flag(
      help:
        """
        Accept member/snap/db from a stopped etcd, which has no hash. A hash mismatch is still an \
        error.
        """
    )
    var skipHashCheck: Bool = false

    func snapshot(at path: String) -> SnapshotFile {
      SnapshotFile(path, missingHash: skipHashCheck ? .accepted : .refused)
    }

    func warn(about facts: SnapshotFile.Summary) {
      guard facts.isUnverified else { return }
      printError(
        "warning: this database ends at revision \(facts.revision). Writes that were only in etcd's "
          + "write-ahead log (member/wal) are missing, even if etcd acknowledged them. "
          + "The file has no hash, so corrupt values can't be detected")
    }
  }
}

/// JSON output of the `snapshot` commands.
private struct SnapshotAnswer: Encodable {
  var path: String
  var revision: Int64
  var compactRevision: Int64
  var keys: Int
  var bytes: Int64
  var cluster: String
  /// True if the saved member could not prove that it was up to date, or the file is
  /// the database of an etcd data directory; otherwise absent.
  var mayBeStale: Bool?

  init(_ path: String, _ facts: SnapshotFile.Summary) {
    self.path = path
    revision = facts.revision
    compactRevision = facts.compactRevision
    keys = facts.keys
    bytes = facts.bytes
    cluster = String(facts.cluster, radix: 16)
    mayBeStale = facts.isUnverified ? true : nil
  }
}

/// Runs `body` and turns an error into exit code 1: a damaged file is an answer. A full disk is none.
func checkingSnapshot<Value>(_ body: () throws -> Value) throws -> Value {
  do { return try body() } catch {
    throw CommandFailure(error is NoRoomForCopy ? .unknown : .no, "\(error)")
  }
}
