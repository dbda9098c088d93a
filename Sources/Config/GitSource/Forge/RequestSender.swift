import AsyncHTTPClient
import ConfigModel
import Foundation
import NIOCore
import NIOHTTP1
import NIOSSL
import Synchronization

/// Sends requests to one service, each with a deadline. Redirections are followed only on the same
/// host.
public final class RequestSender: Sendable {
  /// The result of a request.
  public enum Outcome: Hashable, Sendable {
    case delivered
    /// The request may succeed later. `retryAfter` is the pause that the service asks for, if any.
    case failed(String, retryAfter: Duration?)
    /// The request would fail again.
    case refused(String)
  }

  /// Longest duration of a request, from the connection to the end of the answer.
  public static let usualDeadline = Duration.seconds(15)
  /// Connecting may take the deadline divided by this number.
  private static let connectingShare = 3
  /// Largest number of redirections that are followed. A renamed repository causes one.
  private static let redirections = 3
  /// Pause in seconds if GitHub refuses a request without saying for how long. Its documentation
  /// asks for a minute after too many requests.
  private static let unsaidPause = 60
  /// Longest answer that is read, in bytes. The text of a longer one is ignored.
  private static let answerBytes = 64 << 10
  /// Longest answer to `exchange`, in bytes. With a longer one the request fails.
  private static let listBytes = 32 << 20
  /// Longest part of an answer that an error message shows, in bytes.
  private static let shownBytes = 200
  /// Longest pause that a service can impose. A longer one is shortened to it.
  private static let longestPause = Duration.seconds(3600)

  private let configuration: HTTPClient.Configuration
  private let deadline: Duration
  /// The HTTP client; nil before the first request.
  private let client = Mutex<HTTPClient?>(nil)

  /// - Parameter authorities: path of a PEM file with the certificate authorities that may certify
  ///   the service, instead of the system's authorities.
  /// - Throws: `GitError.failed` if the file can't be read.
  public init(
    authorities: String? = nil, deadline: Duration = usualDeadline
  ) throws(GitError) {
    self.deadline = deadline
    var configuration = HTTPClient.Configuration()
    configuration.redirectConfiguration = .disallow
    configuration.timeout = .init(
      connect: TimeAmount(deadline / RequestSender.connectingShare), read: TimeAmount(deadline))
    configuration.httpVersion = .http1Only
    var tls = TLSConfiguration.makeClientConfiguration()
    tls.minimumTLSVersion = .tlsv12
    if let authorities {
      do {
        tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMFile(authorities))
      } catch {
        throw .failed(operation: "read '\(authorities)'", reason: "it holds no certificate in PEM")
      }
    }
    configuration.tlsConfiguration = tls
    self.configuration = configuration
  }

  /// Closes the connections. Must be called after the last request.
  public func shutDown() async {
    let client = client.withLock { client in
      defer { client = nil }
      return client
    }
    try? await client?.shutdown()
  }

  private var connected: HTTPClient {
    client.withLock { client in
      if let client { return client }
      let made = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
      client = made
      return made
    }
  }

  /// Sends a request once, without trying again.
  ///
  /// - Parameter address: the forge that gets a commit status; nil for a webhook.
  public func send(
    _ request: OutgoingRequest, to address: StatusAddress?
  ) async throws(CancellationError) -> Outcome {
    let outgoing = RequestSender.wire(request)
    let (client, deadline) = (connected, deadline)
    let outcome: Outcome?
    do {
      // The client's own deadline covers only the time until the answer's head.
      outcome = try await withThrowingTaskGroup(of: Outcome?.self) { group in
        group.addTask {
          let response = try await RequestSender.answer(
            to: outgoing, from: client, within: TimeAmount(deadline))
          return try await RequestSender.outcome(response, of: request, to: address)
        }
        group.addTask {
          try await Task.sleep(for: deadline)
          return nil
        }
        defer { group.cancelAll() }
        return try await group.next() ?? nil
      }
    } catch {
      if Task.isCancelled { throw CancellationError() }
      // The error's own text may hold a header, and so the token.
      let reason = (error as? HTTPClientError)?.shortDescription ?? "the connection failed"
      return .failed(reason, retryAfter: nil)
    }
    if Task.isCancelled { throw CancellationError() }
    return outcome ?? .failed("no whole answer in time", retryAfter: nil)
  }

  /// Sends a request once, and returns the body of its answer.
  ///
  /// - Throws: `ForgeRefusal`, or `OutgoingError` if there is no answer.
  func exchange(_ method: String, _ request: OutgoingRequest) async throws -> [UInt8] {
    var outgoing = RequestSender.wire(request)
    outgoing.method = HTTPMethod(rawValue: method)
    if request.body.isEmpty { outgoing.body = nil }
    let (status, body): (Int, ByteBuffer)
    do {
      let response = try await RequestSender.answer(
        to: outgoing, from: connected, within: TimeAmount(deadline))
      status = Int(response.status.code)
      body = try await response.body.collect(upTo: RequestSender.listBytes)
    } catch {
      throw OutgoingError((error as? HTTPClientError)?.shortDescription ?? "the connection failed")
    }
    guard (200..<300).contains(status) else {
      throw ForgeRefusal(
        status: status, reason: RequestSender.shown(String(buffer: body), for: request))
    }
    return Array(buffer: body)
  }

  /// Sends the request and follows redirections on the same host. Another host must not get the
  /// token, so a redirection there is returned as the answer.
  private static func answer(
    to request: HTTPClientRequest, from client: HTTPClient, within deadline: TimeAmount
  ) async throws -> HTTPClientResponse {
    var request = request
    for _ in 0..<redirections {
      let response = try await client.execute(request, timeout: deadline)
      guard [301, 302, 307, 308].contains(Int(response.status.code)),
        let location = response.headers.first(name: "location"),
        let next = sameHost(location, as: request.url)
      else { return response }
      request.url = next
    }
    return try await client.execute(request, timeout: deadline)
  }

  /// Returns the absolute URL of a redirection; nil if it leads to another host, port or scheme. A
  /// redirection from http to https on the same host is allowed.
  static func sameHost(_ location: String, as url: String) -> String? {
    guard let base = URL(string: url), let next = URL(string: location, relativeTo: base),
      next.host == base.host, next.user == nil,
      (next.scheme == base.scheme && next.port == base.port)
        || (base.scheme == "http" && next.scheme == "https")
    else { return nil }
    return next.absoluteString
  }

  private static func wire(_ request: OutgoingRequest) -> HTTPClientRequest {
    var outgoing = HTTPClientRequest(url: request.url)
    outgoing.method = .POST
    outgoing.headers.add(name: "Content-Type", value: "application/json")
    outgoing.headers.add(name: "User-Agent", value: "configsync")
    for header in request.headers { outgoing.headers.add(name: header.name, value: header.value) }
    outgoing.body = .bytes(ByteBuffer(bytes: request.body))
    return outgoing
  }

  private static func outcome(
    _ response: HTTPClientResponse, of request: OutgoingRequest, to address: StatusAddress?
  ) async throws -> Outcome {
    let status = Int(response.status.code)
    if (200..<300).contains(status) { return .delivered }
    let answer: String
    do {
      let body = try await response.body.collect(upTo: answerBytes)
      answer = String(decoding: body.readableBytesView, as: UTF8.self)
    } catch is NIOTooManyBytesError {
      answer = ""
    }
    if address?.isRepetition(status: status, answer) == true { return .delivered }
    let message = "\(status) \(shown(answer, for: request))"
    func number(_ name: String) -> Int? { response.headers.first(name: name).flatMap(Int.init) }
    var pause = number("Retry-After")
    // After too many requests, GitHub names the time at which its limit is reset. The pause lasts
    // until then, and at least a minute.
    let remaining = number("x-ratelimit-remaining")
    let isExhausted = remaining == 0
    // A token without the permission gets the same status, though requests remain.
    let isPermission = (remaining ?? 0) > 0 && !answer.lowercased().contains("rate limit")
    if pause == nil, isExhausted, let reset = number("x-ratelimit-reset") {
      pause = max(
        60, reset.subtractingReportingOverflow(Int(Date().timeIntervalSince1970)).partialValue)
    }
    if pause == nil, address?.kind == .github, status == 429 || status == 403 && !isPermission {
      pause = unsaidPause
    }
    switch status {
    // 401 may end when an operator replaces the token. GitLab answers 409 while another client sets
    // a status.
    case 500..., 401, 408, 409, 425, 429: break
    case 403 where pause != nil || isExhausted: break
    default: return .refused(message)
    }
    return .failed(
      message, retryAfter: pause.map { min(.seconds(max(0, $0)), RequestSender.longestPause) })
  }

  /// Returns the beginning of an answer for an error message; nothing if the answer repeats the
  /// token of the request.
  private static func shown(_ answer: String, for request: OutgoingRequest) -> String {
    let secrets = request.headers.filter { ["Authorization", "PRIVATE-TOKEN"].contains($0.name) }
      .flatMap { [$0.value, $0.value.split(separator: " ").dropFirst().joined(separator: " ")] }
    let holdsOne = secrets.contains { !$0.isEmpty && answer.contains($0) }
    return holdsOne ? "" : oneLine(answer, bytes: shownBytes)
  }
}
