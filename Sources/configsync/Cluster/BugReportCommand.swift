import ArgumentParser
import BugReport
import Foundation

struct BugReportCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "bugreport",
    abstract: "Collect versions, settings, logs, metrics and member states.",
    discussion: """
      Writes an archive of text files and uploads nothing. No keys are read from the store, and \
      passwords and tokens are redacted. Works even if the cluster is unreachable.

      Example:
        configsync bugreport --log member.log
      """)

  /// The files of the Debian package.
  private static let usualSettings = ["member.env", "relay.env", "run.env", "run.yaml"].map {
    "/etc/configsync/" + $0
  }

  @Argument(help: "The archive to write.") var file = "configsync-report.tar.gz"

  @Option(help: "A log file to include. Repeatable. Default: the systemd journal.")
  var log: [String] = []

  @Option(
    help: "An environment or YAML file to include. Repeatable. Default: those in /etc/configsync."
  )
  var settings: [String] = []

  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    guard !FileManager.default.fileExists(atPath: file) else {
      throw CommandFailure(.unknown, "\(file) already exists")
    }
    // A file in a folder that this user may not read is listed as missing.
    let usual = BugReportCommand.usualSettings.filter { access($0, F_OK) == 0 || errno != ENOENT }
    var report = Report()
    await report.addMachine(version: ConfigSync.versionText)
    report.addSettings(
      ProcessInfo.processInfo.environment, files: settings.isEmpty ? usual : settings)
    await report.addLogs(log)
    do {
      report = try await cluster.withClientOfAllMembers { [report] client in
        var report = report
        await report.addCluster(client, tls: cluster.tls)
        return report
      }
    } catch {
      report.miss("the cluster", error)
    }
    do { try await report.write(to: file) } catch {
      throw CommandFailure(.unknown, "can't write '\(file)': \(error)")
    }
    for (name, _) in report.files { print("added    \(printableLine(name))") }
    for reason in report.missing { print("missing  \(printableLine(reason))") }
    print("\nwrote \(file). Read it before you send it: tar -xzvOf \(file) 2>&1 | less")
  }
}
