import ArgumentParser
import Foundation
import Server

extension AuthCommand {
  struct Audit: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "audit", abstract: "Print a member's audit log and verify its integrity.",
      discussion: """
        Each member logs administrative and denied requests to its --audit-log file. Each line \
        contains the hash of the previous line. Store the hash of the latest line elsewhere: it is \
        the only way to detect that the end of the log was modified or truncated.

        Exits with 1 if a line was modified or lines are missing.

        Example:
          configsync auth audit a.configsync/audit.jsonl
        """)
    @Argument(help: "The current log file. Rotated files (FILE.1 and so on) are also read.")
    var file: String
    @OptionGroup var form: OutputOptions

    private struct Answer: Encodable {
      struct Place: Encodable {
        var file: String
        var line: Int
      }
      var ok: Bool
      var entries: Int
      /// The hash of the newest line.
      var newest: String?
      var brokenAt: Place?
    }

    func run() throws {
      let isText = form.output == .text
      let trail: AuditTrail
      do {
        trail = try AuditTrail(file) { entry in if isText { print(Self.line(entry)) } }
      } catch {
        throw CommandFailure(.unknown, "can't read '\(file)': \(error.localizedDescription)")
      }
      let place = trail.firstBreak
      try form.show(
        Answer(
          ok: place == nil, entries: trail.count, newest: trail.newest,
          brokenAt: place.map { .init(file: $0.file, line: $0.line) })
      ) {
        if place == nil {
          print(
            "\(trail.count) entries, hash chain intact up to the latest: \(trail.newest ?? "-")")
        }
      }
      guard let place else { return }
      throw CommandFailure(
        .no,
        "\(place.file):\(place.line): the lines before this one were changed, or some are missing")
    }

    private static func line(_ entry: AuditTrail.Entry) -> String {
      let about = entry.about.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
      let dropped = entry.dropped.map { "(\($0) entries before this one were dropped)" }
      let parts =
        [
          entry.time, entry.outcome, entry.user ?? "-", entry.address ?? "-",
          "revision \(entry.revision)", entry.method,
        ] + about + [entry.reason, dropped].compactMap(\.self)
      return printableLine(parts.joined(separator: "  "))
    }
  }
}
