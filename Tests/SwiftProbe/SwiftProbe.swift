import ConfigSyncClient
import Foundation
// The members of `ConsumerSettings.tls` are declared there.
import Identity

/// The test service in Swift. `Tests/CLITests/Libraries/services.sh` describes it.
@main enum SwiftProbe {
  private struct Config: Decodable, Sendable {
    var version: String
    var id: Int64
  }

  private static let environment: [String: String] = ProcessInfo.processInfo.environment
  private static let pollInterval: Duration = .milliseconds(100)
  private static let jobDuration: Duration = .seconds(1)

  static func main() async throws {
    let prefix: String = CommandLine.arguments[1]
    guard prefix != "fake" else { return try await useDouble() }
    let settings: ConsumerSettings = makeSettings(prefix: prefix)
    let live = try await LiveConfiguration<Config>(settings, validate: { try use($0) })
    guard !settings.isJob else {
      try await Task.sleep(for: jobDuration)
      return await live.close(failed: false)
    }
    let following = Task { try await live.run() }
    signal(SIGTERM, SIG_IGN)
    let termination: any DispatchSourceSignal = DispatchSource.makeSignalSource(signal: SIGTERM)
    termination.setEventHandler { @Sendable in following.cancel() }
    termination.resume()
    try await serve(live) { following.isCancelled }
    try await following.value
    termination.cancel()
  }

  private static func makeSettings(prefix: String) -> ConsumerSettings {
    var settings = ConsumerSettings(
      endpoints: [environment["CONFIGSYNC_ENDPOINTS", default: ""]], prefix: prefix)
    settings.tls.authorityFile = environment["CONFIGSYNC_CACERT", default: ""]
    settings.tls.certificateFile = environment["CONFIGSYNC_CERT", default: ""]
    settings.tls.keyFile = environment["CONFIGSYNC_KEY", default: ""]
    settings.credentials = environment["CONFIGSYNC_TOKEN_FILE"].map { .init(tokenFile: $0) }
    settings.instance = environment["CONFIGSYNC_INSTANCE"] ?? settings.instance
    if let seconds = environment["RECORD_TTL"].flatMap({ Int($0) }) {
      settings.recordLifetime = .seconds(seconds)
    }
    settings.cache = environment["COPY"].map { .init(file: $0) }
    return settings
  }

  private static func use(_ config: Config) throws {
    if config.version == "reject" { throw ConfigRejection("version is not supported") }
    let marker: String = environment["FAILED", default: ""]
    if config.version == "flaky", !FileManager.default.fileExists(atPath: marker) {
      try Data().write(to: URL(filePath: marker))
      throw ConfigRejection("no connection")
    }
    say("using \(config.version) \(config.id)")
  }

  private static func serve(_ live: LiveConfiguration<Config>, until isStopped: () -> Bool)
    async throws
  {
    while !isStopped() {
      if ["crash", "exit"].contains(live.value.version) {
        await live.close(failed: true)
        exit(1)
      }
      if let file: String = environment["STATUS"] {
        try await statusLine(of: live).write(toFile: file, atomically: true, encoding: .utf8)
      }
      try await Task.sleep(for: pollInterval)
    }
  }

  private static func statusLine(of live: LiveConfiguration<Config>) async -> String {
    let status = await live.status()
    let contact: String = status.lastContact.map { "\(Int($0.timeIntervalSince1970))" } ?? "-"
    let rejection: String? = status.lastRejection.map {
      "\($0.revision) \(Int($0.time.timeIntervalSince1970)) \($0.reason)"
    }
    return
      "\(status.revision) \(status.commit ?? "-") \(contact) \(status.isCanary) \(rejection ?? "-")"
  }

  private static func useDouble() async throws {
    let fake = FakeConfiguration(Config(version: "v1", id: 1))
    say("current \(fake.live.value.version)")
    fake.publish(Config(version: "v2", id: 1))
    say("current \(fake.live.value.version)")
  }

  /// Writes a line without a buffer, so that a scenario sees it at once.
  private static func say(_ line: String) {
    FileHandle.standardOutput.write(Data("\(line)\n".utf8))
  }
}
