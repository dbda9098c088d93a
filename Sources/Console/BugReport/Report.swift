import Foundation
import HostProcess
import HostSystem

enum ReportLimits {
  /// The size of a log, of a file of settings, and of a member's metrics. Of a longer file the end is
  /// taken.
  static let fileBytes = 8 << 20
  /// The number of the journal's newest lines that are taken.
  static let journalLines = 5_000
  /// The time after which a member counts as not answering.
  static let answerSeconds: Int64 = 5
}

package struct ReportError: Error, CustomStringConvertible {
  package let description: String
}

/// The text files of a bug report. A part that can't be collected is listed with its reason.
package struct Report: Sendable {
  private static let folder = "configsync-report"
  private static let introduction = """
    These files describe a configsync installation. Nothing was uploaded.

    No values were read from the store. Passwords, tokens and URL paths are redacted where they \
    were
    recognized. Logs still include hosts, users, commits, files and keys, and a diagnostic may \
    quote a
    value that is not sealed. Review the files before you share them.

    """

  private var redaction = Redaction()
  package private(set) var files: [(name: String, text: String)] = []
  package private(set) var missing: [String] = []

  package init() {}

  package mutating func add(_ name: String, _ text: () async throws -> String) async {
    do { files.append((name, try await text())) } catch { miss(name, error) }
  }

  package mutating func miss(_ name: String, _ error: any Error) {
    missing.append(redaction.text("\(name): \(error)"))
  }

  package mutating func addMachine(version: String) async {
    let machine = ProcessInfo.processInfo
    await add("version.txt") { version + "\n" }
    await add("machine.txt") {
      """
      \(machine.operatingSystemVersionString)
      \(machine.activeProcessorCount) processors, \(machine.physicalMemory >> 20) MiB
      \(try await Report.output(of: "uname", ["-srm"]))
      """
    }
  }

  package mutating func addSettings(_ environment: [String: String], files paths: [String]) {
    let own = environment.filter { $0.key.hasPrefix("CONFIGSYNC_") || $0.key.hasPrefix("ETCD_") }
    let lines = own.sorted { $0.key < $1.key }.map { redaction.setting($0, "=", $1) + "\n" }
    files.append(("settings-environment.txt", lines.joined()))
    for (name, path) in Report.named(paths, "settings") {
      do { files.append((name, redaction.settings(try Report.end(of: path)))) } catch {
        miss(name, error)
      }
    }
  }

  /// Adds the ends of log files; without any, the journal of the package's services.
  package mutating func addLogs(_ paths: [String]) async {
    for (name, path) in Report.named(paths, "log") { await add(name) { try Report.end(of: path) } }
    guard paths.isEmpty else { return }
    await add("log-journal.txt") {
      let lines = try await Report.output(
        of: "journalctl",
        [
          "-q", "-u", "configsync", "-u", "configsync-run", "-u", "configsync-relay", "-n",
          "\(ReportLimits.journalLines)",
        ])
      guard lines.isEmpty else { return lines }
      throw ReportError(
        description: "this user can't read the journal: specify a log file with --log")
    }
  }

  /// Writes a new `.tar.gz` that its owner alone may read.
  package func write(to path: String) async throws {
    let scratch = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
    let folder = scratch.appending(path: Report.folder)
    try FileManager.default.createDirectory(
      at: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    defer { try? FileManager.default.removeItem(at: scratch) }
    let readMe = Report.introduction + missing.map { "\nMissing: \($0)\n" }.joined()
    for (name, text) in files + [("README.txt", readMe)] {
      try Data(redaction.text(text).utf8).write(to: folder.appending(path: name))
    }
    let archive: StagedFile = try StagedFile([], creating: path)
    _ = try await Report.output(
      of: "tar", ["-czf", archive.path, "-C", scratch.path, Report.folder])
    try archive.commit()
  }

  private static func named(_ paths: [String], _ kind: String) -> [(String, String)] {
    paths.enumerated().map { index, path in
      let name: String =
        SecretPath.isSafeToShow(path) ? "-" + URL(fileURLWithPath: path).lastPathComponent : ""
      return ("\(kind)-\(index + 1)\(name)", path)
    }
  }

  /// Returns the whole lines at the end of a file.
  private static func end(of path: String) throws -> String {
    guard let file = FileHandle(forReadingAtPath: path), let size = try? file.seekToEnd() else {
      throw ReportError(
        description:
          "\(SecretPath.display(path)) can't be read: \(String(cString: strerror(errno)))")
    }
    let start = size - min(size, UInt64(ReportLimits.fileBytes))
    try file.seek(toOffset: start)
    let bytes = try file.read(upToCount: ReportLimits.fileBytes) ?? Data()
    // Secrets can't be found in a compressed file, or in UTF-16.
    guard !bytes.contains(0) else { throw ReportError(description: "\(path) is not valid UTF-8") }
    return String(decoding: start == 0 ? bytes : bytes.drop { $0 != 10 }, as: UTF8.self)
  }

  private static func output(of program: String, _ arguments: [String]) async throws -> String {
    var options: ChildProcess.Options = ChildProcess.Options()
    options.input = .null
    let result: ProgramOutput = try await ChildProcess.output(
      of: [program] + arguments, options: options, limit: ReportLimits.fileBytes)
    guard result.status == 0 else {
      throw ReportError(
        description: "\(program): \(String(decoding: result.standardError, as: UTF8.self))")
    }
    return String(decoding: result.standardOutput, as: UTF8.self)
  }
}
