import EtcdProtos
import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import GRPCProtobuf
import Synchronization

/// User name and password of a client, or the file of a token that an issuer renews.
public struct ClientCredentials: Hashable, Sendable {
  public var user: String
  public var password: String
  /// A file with a token for the cluster. It is read again when the cluster no longer accepts the token.
  public var tokenFile: String?

  public init(user: String, password: String) {
    self.user = user
    self.password = password
  }

  public init(tokenFile: String) {
    (user, password) = ("", "")
    self.tokenFile = tokenFile
  }
}

/// Login of the client. The token that it yields is used at all endpoints, and is renewed when the
/// cluster no longer accepts it.
final class Login: Sendable {
  private enum State {
    case unknown
    case token(String)
    /// The cluster has authentication switched off.
    case needless
  }

  /// The login of the request that the current task sends; nil for that of its connection.
  @TaskLocal static var current: Login?

  private let credentials: ClientCredentials?
  private let timeout: Duration
  private let state = Mutex(State.unknown)

  init(_ credentials: ClientCredentials?, timeout: Duration) {
    self.credentials = credentials
    self.timeout = timeout
  }

  var token: String? {
    state.withLock { if case .token(let token) = $0 { token } else { nil } }
  }

  /// Gets a token unless there is one or none is needed.
  ///
  /// - Throws: `RPCError`, for instance if the password is wrong.
  func ensure(on connection: Connection) async throws {
    guard let credentials, state.withLock({ if case .unknown = $0 { true } else { false } }) else {
      return
    }
    if let file = credentials.tokenFile {
      guard let text = try? String(contentsOfFile: file, encoding: .utf8) else {
        throw ClientError(.refused, "the token in '\(file)' can't be read")
      }
      let token = text.trimmingCharacters(in: .whitespacesAndNewlines)
      return state.withLock { $0 = .token(token) }
    }
    var request = Etcdserverpb_AuthenticateRequest()
    request.name = credentials.user
    request.password = credentials.password
    let client = Etcdserverpb_Auth.Client(wrapping: connection.client)
    // An endpoint that accepts the connection but never answers must not hold up the others.
    var options = CallOptions.defaults
    options.timeout = timeout
    do {
      let token = try await client.authenticate(request, options: options).token
      state.withLock { $0 = .token(token) }
    } catch let error as RPCError where error.message.hasSuffix("authentication is not enabled") {
      state.withLock { $0 = .needless }
    }
  }

  /// Forgets the token if `message` says that the cluster no longer knows it, or requires one by
  /// now.
  ///
  /// - Returns: true if the request may be repeated after a new login.
  func isStale(_ message: String) -> Bool {
    guard credentials != nil else { return false }
    let isKnown = ["invalid auth token", "user name is empty", "revision of auth store is old"]
      .contains(where: message.contains)
    if isKnown { state.withLock { $0 = .unknown } }
    return isKnown
  }
}

/// Progress of a request that may change the store.
final class RequestProgress: Sendable {
  /// The progress of the request that the current task sends; nil if nobody needs to know it.
  @TaskLocal static var current: RequestProgress?

  private let began = Atomic(false)
  /// True if a member may have got the request.
  var mayHaveArrived: Bool { began.load(ordering: .relaxed) }
  func begin() { began.store(true, ordering: .relaxed) }
}

/// Adds the token to the metadata of each call, and notes when the call's message is written.
struct CallInterceptor: ClientInterceptor {
  let login: Login

  @concurrent
  func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>, context: ClientContext,
    next:
      @concurrent (StreamingClientRequest<Input>, ClientContext) async throws
      -> StreamingClientResponse<Output>
  ) async throws -> StreamingClientResponse<Output> {
    var request = request
    if let progress = RequestProgress.current {
      // gRPC calls the producer only once there is a connection for the call.
      request.producer = { [producer = request.producer] writer in
        progress.begin()
        try await producer(writer)
      }
    }
    guard let token = (Login.current ?? login).token else {
      return try await next(request, context)
    }
    request.metadata.replaceOrAddString(token, forKey: "token")
    return try await next(request, context)
  }
}
