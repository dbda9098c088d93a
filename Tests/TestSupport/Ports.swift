public import Foundation
import Synchronization

/// Returns free ports of the loopback interface. This process gets a port again only after it has
/// gone through the whole range.
///
/// The range lies below the ports that Linux gives to outgoing connections (32768 and up by
/// default). Otherwise a connection of another test could take a port before the server does.
public func freePorts(_ count: Int) throws -> [Int] {
  try (0..<count).map { _ in
    for _ in portRange {
      let port = nextPort.withLock { next in
        defer { next = next + 1 < portRange.upperBound ? next + 1 : portRange.lowerBound }
        return next
      }
      if isFree(port) { return port }
    }
    throw CommandError(arguments: ["bind"], output: "no free port")
  }
}

private let portRange = 10_000..<32_768

/// Each process starts at another port, so that parallel test processes rarely try the same one.
private let nextPort = Mutex(portRange.lowerBound + Int(getpid()) * 97 % portRange.count)

private func isFree(_ port: Int) -> Bool {
  let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
  defer { close(descriptor) }
  // A program that another test starts just now gets a copy of the socket. It must not keep the port from the server.
  var isOn: Int32 = 1
  setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size))
  return withLoopbackAddress(port: port) { bind(descriptor, $0, $1) } == 0
}

/// Calls `body` with a loopback address in the form that socket functions take.
public func withLoopbackAddress<Value>(
  port: Int, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Value
) -> Value {
  var address = sockaddr_in()
  address.sin_family = sa_family_t(AF_INET)
  address.sin_port = UInt16(port).bigEndian
  address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
  return withUnsafePointer(to: address) { pointer in
    pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
      body($0, socklen_t(MemoryLayout<sockaddr_in>.size))
    }
  }
}
