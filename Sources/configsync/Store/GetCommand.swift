import ArgumentParser
import ConfigSyncClient
import Foundation
import Operations
import RecordModel
import Records
import Sidecar
import StoreModel

struct GetCommand: AsyncParsableCommand {
  enum Format: String, ExpressibleByArgument, CaseIterable {
    case text, json, env, yaml

    init?(argument: String) {
      self.init(rawValue: OutputFormat(argument: argument)?.rawValue ?? argument)
    }
  }

  static let configuration = CommandConfiguration(
    commandName: "get", abstract: "Print a key, or all keys under a prefix.",
    discussion: """
      Exits with 1 if the key does not exist.

      Example:
        configsync get --prefix /production/ --at 42
      """)

  @Argument(help: "The key, or the prefix with --prefix.")
  var key: String

  @Flag(name: [.long, .customShort("p")], help: "Treat KEY as a prefix.")
  var prefix = false

  @Option(name: [.customLong("rev"), .long], help: "Read at this revision, commit or time.")
  var at: String?

  @Option(help: "The maximum number of keys to print. 0: unlimited.")
  var limit: Int64 = 0

  @Flag(help: "Print only the key names.")
  var keysOnly = false

  @Flag(help: "Also print configsync's internal records under /.configsync/, and type marks.")
  var all = false

  @Flag(help: "Read from a single member without a quorum. The result may be outdated.")
  var serializable = false

  @Option(
    name: .shortAndLong,
    help: "text, json (full keys and types), env or yaml (nested). env and yaml omit the prefix."
  )
  var output = Format.text

  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func validate() throws {
    guard !keysOnly || [.text, .json].contains(output) else {
      throw ValidationError("--keys-only supports only text and json output")
    }
  }

  func run() async throws {
    try await cluster.withReadingClient { [self] client in
      let selection: KeySelection? =
        prefix
        ? try await KeyArgument(key).selectionIfAmbiguous(
          in: client, serializable ? .serializable : .linearizable) : nil
      var command: GetCommand = self
      command.key = selection?.prefix ?? key
      do {
        let (found, marks, advice) = try await command.read(selection, from: client)
        try command.report(found, marks: marks, advice: advice)
      } catch {
        throw CommandFailure(denial: error, of: [command.key]) ?? error
      }
    }
  }

  private func read(_ selection: KeySelection?, from client: ConfigClient) async throws -> (
    items: [ClientItem], marks: [[UInt8]: TypeMark], advice: String
  ) {
    let bytes = Array(key.utf8)
    var revision: Int64 = 0
    if let at {
      revision = try await client.revision(
        named: at, reading: prefix ? KeySpan(prefix: bytes) : KeySpan(key: bytes))
    }
    // The program's records may be among the keys, and don't count.
    let mayHide = prefix && limit > 0 && !isAsked
    let result: ClientRangeResult = try await client.range(
      prefix ? .prefix(bytes) : .key(bytes), at: revision, limit: mayHide ? 0 : limit,
      serializable ? .serializable : .linearizable,
      secrets: keysOnly ? .hidden : prefix || [.yaml, .env].contains(output) ? .marked : .opened
    )
    if let at, case .time(let time) = HistoryPoint(at) {
      try await warnOfManualWrites(around: time, since: result, in: client)
    }
    var items: [ClientItem] = result.items.filter { selection?.contains($0.key) != false }
    if prefix, items.isEmpty { await KeyArgument(key).warnOfNoMatch(in: client) }
    if mayHide { items = Array(items.filter { !$0.isRecord }.prefix(Int(limit))) }
    let marks: [[UInt8]: TypeMark] =
      items.isEmpty
      ? [:] : try await readMarks(at: revision == 0 ? result.revision : revision, from: client)
    return (items, marks, items.isEmpty && !prefix ? try await suggestion(client) : "")
  }

  private func report(_ found: [ClientItem], marks: [[UInt8]: TypeMark], advice: String) throws {
    let items = found.filter {
      $0.isReadable && (isAsked || !$0.key.starts(with: TypeMark.prefix.utf8))
    }
    switch output {
    case .text: show(items)
    case .json where keysOnly:
      try printJSON(["keys": items.map { String(decoding: $0.key, as: UTF8.self) }])
    case .json:
      printKeys(
        items.map { item in
          let kind: ConfigKeys.Kind = ValueTree.stored(item.entry(marks)).kind
          return (String(decoding: item.key, as: UTF8.self), item.value, kind.rawValue)
        })
    case .env:
      let variables: ConfigKeys = keys(items, marks)
      try variables.checkIsUnmasked()
      print(try FileFormat.env.text(of: variables), terminator: "")
    case .yaml where items.isEmpty && !prefix: break
    case .yaml: print(try FileFormat.yaml.text(of: keys(items, marks)), terminator: "")
    }
    if let first = found.first(where: { !$0.isReadable }) {
      let reason =
        first.secrecy == .locked
        ? "the master key is unavailable" : "it is corrupt, or its master key was discarded"
      throw CommandFailure(
        .unknown,
        """
        omitted \(counted(found.count { !$0.isReadable }, "encrypted key")), first \
        '\(printableLine(first.key))': \(reason)
        """
      )
    }
    if items.isEmpty, !prefix {
      throw CommandFailure(.no, "there is no key '\(printableLine(key))'\(advice)")
    }
  }

  /// Manual writes have no time, so those before the next record may also precede the requested time.
  private func warnOfManualWrites(
    around time: TimeInput, since known: ClientRangeResult, in client: ConfigClient
  ) async throws {
    let next: Int64? = try await client.moment(at: time.seconds.lowerBound, of: nil).next
    let later: ClientRangeResult = try await client.range(
      prefix ? .prefix(Array(key.utf8)) : .key(Array(key.utf8)), at: (next ?? 1) - 1,
      secrets: .hidden)
    let revisions: [[Int64]] = [known, later].map {
      $0.items.filter { !$0.isRecord }.prefix(limit > 0 ? Int(limit) : .max).map(\.modRevision)
    }
    guard revisions[0] != revisions[1] else { return }
    printError(
      "configsync: warning: a manual write followed, perhaps before that time; compare with "
        + "--at \(next.map { $0 - 1 } ?? later.revision)")
  }

  /// True if the program's own records are to be printed.
  private var isAsked: Bool { all || ReservedKeys.contains(Array(key.utf8)) }

  /// Returns the type marks by the key or folder that they describe; none if the output has no types, or if the
  /// user may not read them.
  private func readMarks(at revision: Int64, from client: ConfigClient) async throws -> [[UInt8]:
    TypeMark]
  {
    guard output != .text, !keysOnly, !ReservedKeys.contains(Array(key.utf8)) else { return [:] }
    let start: [UInt8] = TypeMark.key(for: Array(key.utf8))
    var marks: [[UInt8]: TypeMark] = [:]
    do {
      let result: ClientRangeResult = try await client.range(
        prefix ? .prefix(start) : .key(start), at: revision,
        serializable ? .serializable : .linearizable,
        secrets: .marked)
      for item in result.items {
        marks[Array(item.key.dropFirst(TypeMark.prefix.utf8.count))] = TypeMark(stored: item.value)
      }
    } catch let error as ClientError where error.cause == .permissionDenied {
      printError(
        "configsync: warning: types are guessed, because this user may not read '\(printableLine(start))'"
      )
    }
    return marks
  }

  /// Returns the items with their names below the last whole folder of KEY.
  private func keys(_ items: [ClientItem], _ marks: [[UInt8]: TypeMark]) -> ConfigKeys {
    let folder = key.lastIndex(of: "/").map { String(key[...$0]) } ?? ""
    var keys = ConfigKeys(prefix: folder)
    for item in items where isAsked || !item.isRecord {
      let name = ExactText(String(decoding: item.key.dropFirst(folder.utf8.count), as: UTF8.self))
      keys.entries[name] = item.entry(marks)
    }
    for (key, mark) in marks where mark == .map {
      keys.maps.insert(
        ExactText(String(decoding: key.dropFirst(folder.utf8.count).dropLast(), as: UTF8.self)))
    }
    return keys
  }

  private func show(_ items: [ClientItem]) {
    if !prefix, let item = items.first, isatty(STDOUT_FILENO) == 0,
      String(validating: item.value, as: UTF8.self) == nil
    {
      // A program or a file gets a binary value as it is.
      return FileHandle.standardOutput.write(Data(item.value))
    }
    for item in items where isAsked || !item.isRecord {
      if keysOnly {
        print(printableLine(item.key))
      } else if prefix {
        print("\(printableLine(item.key)) = \(firstLine(of: item.value))")
      } else {
        print(printable(item.value))
      }
    }
  }

  /// Returns the end of the message for a missing key: what the user may have meant.
  private func suggestion(_ client: ConfigClient) async throws -> String {
    let folder = key.hasSuffix("/") ? key : key + "/"
    let below = try await client.range(.prefix(Array(folder.utf8)), limit: 1, secrets: .hidden)
      .count
    if below > 0 { return ", but \(below) below it: use --prefix" }
    if !key.hasPrefix("/"),
      try await !client.range(.prefix(Array("/\(key)".utf8)), limit: 1, secrets: .hidden).items
        .isEmpty
    {
      return ": did you mean '/\(printableLine(key))'?"
    }
    if let slash: String.Index = key.dropLast().lastIndex(of: "/") {
      return
        ": 'configsync get --prefix \(printableLine(String(key[...slash])))' lists the keys beside it"
    }
    return ": 'configsync get --prefix /' lists the keys, and 'configsync status' the sources"
  }
}

extension ClientItem {
  /// True for the program's own records.
  fileprivate var isRecord: Bool { ReservedKeys.contains(key) }

  fileprivate func entry(_ marks: [[UInt8]: TypeMark]) -> ConfigKeys.Entry {
    ConfigKeys.Entry(value, isSecret: secrecy == .encrypted, mark: marks[key])
  }
}
