import Foundation
import Logging
import Testing

@testable import Identity

struct ReloadingTests {
  private struct Recorder: LogHandler {
    let levels: AsyncStream<Logger.Level>.Continuation
    var metadata: Logger.Metadata = [:]
    var logLevel: Logger.Level = .trace

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
      get { metadata[key] }
      set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { levels.yield(event.level) }
  }

  @Test(.timeLimit(.minutes(5))) func anInvalidFileAndItsReplacementAreLogged() async throws {
    let files: Certificates = try Certificates()
    let identity: TLSIdentity = try TLSIdentity(files.issue(.member, "a"))
    let valid: String = try String(contentsOfFile: files.path("a.pem"), encoding: .utf8)
    let (levels, sink) = AsyncStream.makeStream(of: Logger.Level.self)
    let logger: Logger = Logger(label: "test") { _ in Recorder(levels: sink) }
    try files.write("not a certificate", "a.pem")
    async let _: Void = identity.keepReloading(logger: logger, every: .milliseconds(5))
    #expect(await levels.first { _ in true } == .error)
    try files.write(files.authority.renew(valid, days: 90, now: Date()), "a.pem")
    #expect(await levels.contains(.notice))
  }
}
