import ArgumentParser
import ConfigSyncClient
import Foundation
import HostProcess
import Operations
import RecordModel
import Records
import StoreModel
import Synchronization
import UnixSignals

struct WatchCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "watch", abstract: "Print changes as they are committed, one revision at a time.",
    discussion: """
      Runs until interrupted, or until --count revisions have been received.

      A command after '--' runs once per revision, in order. It receives the -o json line on \
      standard input and the revision in CONFIGSYNC_REVISION.

      Exits with 1 if the command fails, and 2 if no change arrives within --timeout.

      Examples:
        configsync watch --prefix /production/
        configsync watch --prefix /production/ -- ./reload.sh
      """)

  /// Time without an answer after which a message says that the command waits.
  private static let patience = Duration.seconds(2)
  /// Time that an interrupted program has to stop, and then its descendants. After it, they are killed.
  private static let stopTimeout: Duration = .seconds(30)

  @Argument(help: "The key, or the prefix with --prefix.")
  var key: String

  @Argument(help: "After '--': a command to run for each revision, and its arguments.")
  var program: [String] = []

  @Flag(name: [.long, .customShort("p")], help: "Treat KEY as a prefix.")
  var prefix = false

  @Option(help: "The revision, commit or time to start at. Default: the next revision.")
  var fromRevision: String = "0"

  @Option(help: "Exit after this many revisions.")
  var count: Int?

  @Option(help: "Exit if no change arrives within this time.")
  var timeout: TimeSpan?

  @Flag(help: "Also print configsync's internal records under /.configsync/.")
  var all = false

  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func validate() throws {
    // A second key must not be run as a program. A key that begins with '-' may stand after '--', too.
    guard program.isEmpty || CommandLine.arguments.drop(while: { $0 != "--" }).count > program.count
    else {
      throw ValidationError("watch takes one key; to run a program, put it after '--'")
    }
    guard !fromRevision.hasPrefix("-") else {
      throw ValidationError("--from-revision must not be negative")
    }
    guard count ?? 1 > 0 else { throw ValidationError("--count must be at least 1") }
  }

  func run() async throws {
    if let name: String = program.first { try ChildProcess.checkExecutable(name) }
    var selection: KeySelection?
    if prefix, !key.hasPrefix("/") {
      selection = try await cluster.withClient { [key] in
        try await KeyArgument(key).selection(in: $0)
      }
      if selection == nil {
        printError("configsync: note: no key matches '\(printableLine(key))' yet")
      }
    }
    if let selection, selection.spans.first?.end != KeySpan(prefix: selection.prefix.utf8).end {
      printError(
        "configsync: note: watching all of \(printableLine(selection.prefix)), which other files write to as well"
      )
    }
    let bytes = Array((selection?.prefix ?? key).utf8)
    let range: ClientRange = prefix ? .prefix(bytes) : .key(bytes)
    let remaining = Counter(count ?? .max)
    let progress = Progress()
    let (timeout, endpoints) = (timeout, cluster.endpoints)
    try await cluster.withClient { [self] client in
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { [self] in
          // A number needs no records, which the user may not be allowed to read.
          let first: Int64 =
            if let number = Int64(fromRevision) { number } else {
              try await client.firstRevision(since: fromRevision)
            }
          try await client.watch(
            range, from: first, created: { progress.isOpen.store(true, ordering: .relaxed) }
          ) { batch in
            progress.revisions.add(1, ordering: .relaxed)
            progress.isBusy.store(true, ordering: .relaxed)
            defer { progress.isBusy.store(false, ordering: .relaxed) }
            return try await show(batch, client) ? remaining.decrement() > 0 : true
          }
        }
        group.addTask { try await progress.supervise(endpoints, timeout) }
        if !program.isEmpty {
          // A signal ends the program, too, which would otherwise run on beside the next watch.
          group.addTask {
            let stops: [UnixSignal] =
              [.sigterm, .sigint] + (ChildProcess.ignoresHangUp ? [] : [.sighup])
            for await _ in await UnixSignalsSequence(trapping: stops) {
              throw CancellationError()
            }
          }
        }
        defer { group.cancelAll() }
        try await group.next()
      }
    }
  }

  /// The progress of a watch, for messages about its silence.
  private final class Progress: Sendable {
    let isOpen = Atomic(false)
    let revisions = Atomic(0)
    /// True while a revision is printed, or its program runs.
    let isBusy = Atomic(false)

    /// Tells the user if no endpoint answers. Returns when the task is cancelled.
    ///
    /// - Throws: `CommandFailure` if no revision comes within `timeout`.
    func supervise(_ endpoints: String, _ timeout: TimeSpan?) async throws {
      try await Task.sleep(for: WatchCommand.patience)
      if !isOpen.load(ordering: .relaxed) {
        printError("configsync: waiting for \(endpoints), which can't be reached")
      }
      guard let timeout else { return try await Task.sleep(for: .seconds(Int64(Int32.max))) }
      var seen = -1
      while seen != revisions.load(ordering: .relaxed) || isBusy.load(ordering: .relaxed) {
        seen = revisions.load(ordering: .relaxed)
        try await Task.sleep(for: timeout.duration)
      }
      throw CommandFailure(.unknown, "no change within \(timeout)")
    }
  }

  private struct Shown: Encodable {
    struct Change: Encodable {
      var key: String
      /// New value; nil for a deletion.
      var value: PrintedValue?
    }
    var revision: Int64
    /// The commit that made the revision, its author and its subject; nil for a change by hand.
    var commit: String?
    var author: String?
    var subject: String?
    var changes: [Change]
  }

  /// Returns who has made a revision, for its line.
  private static func cause(_ event: RecordedEvent?) -> String {
    guard let event, let commit = event.commit else { return "" }
    let by = event.by.map { " by \(printableLine($0))" } ?? ""
    return ", \(event.event) \(commit.prefix(9))\(by): \(printableLine(event.message))"
  }

  private func runProgram(on shown: Shown) async throws {
    var options: ChildProcess.Options = ChildProcess.Options()
    options.environment["CONFIGSYNC_REVISION"] = String(shown.revision)
    options.input = .file(try MemoryFile(ReservedKeys.encode(shown) + "\n".utf8))
    options.descriptors = Inheritance.programDescriptors
    let status: Int32 = try await ChildProcess.runWithDescendants(
      program, options: options, patience: WatchCommand.stopTimeout)
    guard status != 0 else { return }
    throw CommandFailure(
      .no,
      """
      '\(printableLine(program[0]))' failed with exit code \(status): resume with --from-revision \
      \(shown.revision)
      """
    )
  }

  /// Prints the changes of a revision, or gives them to the program.
  ///
  /// - Returns: false if there was nothing to print, since only records of the program changed.
  private func show(_ batch: ClientBatch, _ client: ConfigClient) async throws -> Bool {
    let isAsked = all || ReservedKeys.contains(Array(key.utf8))
    let events = batch.events.filter { isAsked || !ReservedKeys.contains($0.key) }
    guard !events.isEmpty else { return false }
    let event = await client.event(at: batch.revision)
    let shown = Shown(
      revision: batch.revision, commit: event?.commit, author: event?.by,
      subject: event?.commit == nil ? nil : event?.message,
      changes: events.map { event in
        Shown.Change(
          key: String(decoding: event.key, as: UTF8.self),
          value: event.kind == .delete ? nil : PrintedValue(read: event.value))
      })
    switch form.output {
    case _ where !program.isEmpty: try await runProgram(on: shown)
    case .json: try printJSONLine(shown)
    case .text:
      let count = "\(events.count) change\(events.count == 1 ? "" : "s")"
      print("revision \(batch.revision): \(count)\(WatchCommand.cause(event))")
      for event in events {
        switch event.kind {
        case .put: print("  \(printableLine(event.key)) = \(printable(event.value))")
        case .delete: print("  \(printableLine(event.key)) deleted")
        }
      }
    }
    // Flush, so that a reader of a pipe sees each revision at once.
    fflush(nil)
    return true
  }
}
