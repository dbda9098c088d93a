import Foundation
import GRPCServer
import RecordModel

/// An address to listen on: `http://HOST:PORT`, `https://HOST:PORT`, `HOST:PORT` or `unix://PATH`.
enum ListenURL: Sendable {
  case network(ListenAddress)
  case socket(path: String)

  init(_ text: String) throws(RelayError) {
    if text.hasPrefix("unix://") {
      self = .socket(path: String(text.dropFirst("unix://".count)))
      return
    }
    let isSecure: Bool = text.hasPrefix("https://")
    var address: Substring = text.trimmingPrefix(isSecure ? "https://" : "http://")
    if address.hasSuffix("/") { address.removeLast() }
    do {
      self = .network(try ListenAddress(text: String(address), isSecure: isSecure))
    } catch {
      throw RelayError(
        "'\(oneLine(text))' is not of the form http://HOST:PORT, https://HOST:PORT or unix://PATH")
    }
  }

  var address: ListenAddress? { if case .network(let address) = self { address } else { nil } }
  var socket: String? { if case .socket(let path) = self { path } else { nil } }

  /// True if only processes on this host can connect.
  var isLocal: Bool { address?.isLoopback ?? true }
}
