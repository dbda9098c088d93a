package import NIOCore
import NIOSSL

extension Channel {
  /// True if a listener has accepted this channel with TLS.
  ///
  /// - Precondition: the caller is on the channel's event loop.
  package var isServedWithTLS: Bool {
    (try? pipeline.syncOperations.handler(type: NIOSSLServerHandler.self)) != nil
  }
}
