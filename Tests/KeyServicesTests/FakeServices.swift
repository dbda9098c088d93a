import Foundation
import Synchronization

@testable import KeyServices

/// A network without sockets, and a clock that moves only when a test or a retry moves it.
final class FakeServices: Sendable {
  typealias Responder = @Sendable (ServiceRequest, _ number: Int) -> ServiceResponse

  static let epoch: Date = Date(timeIntervalSince1970: 1_800_000_000)

  private let log: Mutex<[ServiceRequest]> = Mutex([])
  private let clock: Mutex<Duration> = Mutex(.zero)

  var requests: [ServiceRequest] { log.withLock { $0 } }
  var paths: [String] { requests.map { String($0.url.path().trimmingPrefix("/v1/")) } }
  var uptime: Duration { clock.withLock { $0 } }

  func advance(by time: Duration) { clock.withLock { $0 += time } }

  /// Runs `body` with sessions of its own. `respond` gets each request with its number, from 0.
  static func run(
    _ respond: @escaping Responder, _ body: (FakeServices) async throws -> Void
  ) async throws {
    let services: FakeServices = FakeServices()
    let runtime: KeyServiceRuntime = KeyServiceRuntime(
      uptime: { services.uptime }, date: { epoch + services.uptime / .seconds(1) },
      sleep: { services.advance(by: $0) },
      transport: { request in
        let number: Int = services.log.withLock { log in
          log.append(request)
          return log.count - 1
        }
        await Task.yield()
        return .success(respond(request, number))
      })
    try await KeyServiceRuntime.$current.withValue(runtime) { try await body(services) }
  }
}

extension ServiceResponse {
  init(_ status: Int, _ body: String = "{}", location: String? = nil) {
    self.init(origin: "the service", status: status, body: Data(body.utf8), location: location)
  }
}

extension ServiceRequest {
  var text: String { String(decoding: body ?? Data(), as: UTF8.self) }
}
