import Logging
import NIOCore
import Synchronization
import TextCoding

/// The rate-limited log of an identity's refused and closed connections.
final class RefusalLog: Sendable {
  enum Event: String {
    case refused = "refused a certificate"
    case failed = "TLS handshake failed"
    case closed = "closed a connection whose certificate is no longer valid"
  }

  private let logger: Mutex<Logger?> = Mutex(nil)
  /// Port scans cause failed handshakes, which must not use up the lines for certificates.
  private let failures: LogLimiter = LogLimiter(linesPerInterval: 10)
  private let refusals: LogLimiter = LogLimiter()

  var isAttached: Bool { logger.withLock { $0 != nil } }

  /// Starts to log. Earlier events are dropped.
  func attach(_ logger: Logger) { self.logger.withLock { $0 = logger } }

  func record(
    _ event: Event, reason: String, from address: SocketAddress?, certificate: ParsedCertificate?
  ) {
    guard let logger: Logger = logger.withLock({ $0 }) else { return }
    let host: String = address?.ipAddress ?? ""
    let port: String = address?.port.map { ":\($0)" } ?? ""
    var metadata: Logger.Metadata = [
      "reason": "\(reason)", "remote": "\(host.contains(":") ? "[\(host)]" : host)\(port)",
    ]
    let serial: String =
      certificate.map { LogLimiter.printable($0.serial.hexadecimal.uppercased()) } ?? ""
    if let certificate {
      metadata["subject"] = "\(certificate.subject)"
      metadata["issuer"] = "\(certificate.issuer)"
      metadata["serial"] = "\(serial)"
      metadata["uri"] = certificate.extensions.names.uris.first.map {
        "\(LogLimiter.printable($0))"
      }
    }
    (event == .failed ? failures : refusals).log(
      "\(event.rawValue)", key: "\(event) \(host) \(serial) \(reason)", metadata: metadata,
      to: logger)
  }
}
