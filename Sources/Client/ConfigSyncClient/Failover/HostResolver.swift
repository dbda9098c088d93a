import Foundation
import NIOConcurrencyHelpers

/// Resolves one host name with the system's resolver. It caches nothing.
///
/// `getaddrinfo` blocks and can't be cancelled, so it runs on a thread of its own. Concurrent
/// callers share one lookup, which keeps an unresponsive DNS server from piling up threads.
final class HostResolver: Sendable {
  private typealias Waiter = AsyncStream<[String]>.Continuation

  private let host: String
  private let waiters: NIOLockedValueBox<[Waiter]> = NIOLockedValueBox([])

  init(host: String) { self.host = host }

  /// Returns all IP addresses of the host; none if the lookup fails or the task is cancelled.
  func resolve() async -> [String] {
    let answer: AsyncStream<[String]> = AsyncStream(bufferingPolicy: .bufferingNewest(1)) {
      (waiter: Waiter) in
      let isFirst: Bool = waiters.withLockedValue { waiters in
        waiters.append(waiter)
        return waiters.count == 1
      }
      if isFirst { Thread.detachNewThread { self.answerWaiters() } }
    }
    for await addresses in answer { return addresses }
    return []
  }

  private func answerWaiters() {
    let addresses: [String] = lookUp()
    for waiter in waiters.withLockedValue({ exchange(&$0, with: []) }) { waiter.yield(addresses) }
  }

  private func lookUp() -> [String] {
    var hints: addrinfo = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    var list: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(host, nil, &hints, &list) == 0, let list else { return [] }
    defer { freeaddrinfo(list) }
    var addresses: [String] = []
    for entry in sequence(first: list, next: { $0.pointee.ai_next }) {
      var buffer: [CChar] = Array(repeating: 0, count: Int(NI_MAXHOST))
      let status: Int32 = getnameinfo(
        entry.pointee.ai_addr, entry.pointee.ai_addrlen, &buffer, socklen_t(NI_MAXHOST), nil, 0,
        NI_NUMERICHOST)
      let bytes: [UInt8] = buffer.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }
      let address: String = String(decoding: bytes, as: UTF8.self)
      if status == 0, !addresses.contains(address) { addresses.append(address) }
    }
    return addresses
  }
}
