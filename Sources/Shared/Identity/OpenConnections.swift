import Foundation
import NIOCore
import Synchronization
import X509

/// The connections whose other side has shown a certificate. They end with it.
final class OpenConnections: Sendable {
  private let open = Mutex<[ObjectIdentifier: (channel: any Channel, certificate: Certificate)]>([:]
  )

  func add(_ channel: any Channel, showing certificate: Certificate) {
    open.withLock { $0[ObjectIdentifier(channel)] = (channel, certificate) }
    channel.closeFuture.whenComplete { [self] _ in
      open.withLock { $0[ObjectIdentifier(channel)] = nil }
    }
  }

  /// Closes the connections whose certificates have ended or were revoked.
  ///
  /// - Complexity: O(*n*) in the connections.
  func closeInvalid(by revoked: RevocationList, at now: Date) {
    let ended = open.withLock { open in
      open.values.filter { $0.certificate.notValidAfter < now || revoked.contains($0.certificate) }
    }
    for connection in ended { connection.channel.close(promise: nil) }
  }
}
