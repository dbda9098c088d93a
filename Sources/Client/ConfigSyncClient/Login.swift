import EtcdProtos
import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import GRPCProtobuf
import HostSystem
import StoreModel
import Synchronization

/// User name and password of a client, or the file of a token that an issuer renews.
public struct ClientCredentials: Hashable, Sendable {
  public var user: String
  public var password: String
  /// A file with a token for the cluster. It is read again when the cluster no longer accepts the token.
  public var tokenFile: String?
  /// A token that is never renewed; nil for none.
  var token: String?
  /// The source of tokens that replaces the password; nil for none.
  var source: TokenSource?

  public init(user: String, password: String) {
    self.user = user
    self.password = password
  }

  public init(tokenFile: String) {
    (user, password) = ("", "")
    self.tokenFile = tokenFile
  }

  package init(token: String) {
    (user, password) = ("", "")
    self.token = token.trimmingCharacters(in: .whitespacesAndNewlines)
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

  /// The user's name if the client logs in with a password.
  var user: String? { credentials.flatMap { $0.user.isEmpty ? nil : $0.user } }

  var hasCredentials: Bool { credentials != nil }

  func token(for recipient: TokenRecipient) -> String? {
    if let source: TokenSource = credentials?.source { return source.token(for: recipient) }
    return state.withLock { if case .token(let token) = $0 { token } else { nil } }
  }

  /// True if the next request must first exchange the password for a token.
  var needsCluster: Bool {
    guard let credentials, credentials.tokenFile == nil, credentials.token == nil,
      credentials.source == nil
    else {
      return false
    }
    return state.withLock { if case .unknown = $0 { true } else { false } }
  }

  /// Gets a token unless there is one or none is needed.
  ///
  /// - Throws: `RPCError`, for instance if the password is wrong.
  func ensure(on connection: Connection, metadata: Metadata = [:]) async throws {
    if let source: TokenSource = credentials?.source {
      return try await source.prepare(connection, timeout: timeout)
    }
    guard let credentials, state.withLock({ if case .unknown = $0 { true } else { false } }) else {
      return
    }
    if let token: String = credentials.token { return state.withLock { $0 = .token(token) } }
    if let file = credentials.tokenFile {
      guard let text = try? String(contentsOfFile: file, encoding: .utf8) else {
        throw ClientError(.refused, "the token in \(SecretPath.display(file)) can't be read")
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
      // A login does not count as sending the request that needs it.
      let token: String = try await RequestProgress.$current.withValue(nil) {
        try await client.authenticate(request, metadata: metadata, options: options).token
      }
      state.withLock { $0 = .token(token) }
    } catch let error as RPCError where error.failureCause == .authDisabled {
      state.withLock { $0 = .needless }
    }
  }

  /// Forgets the token if `failure` says that the cluster no longer knows it, or requires one by
  /// now.
  ///
  /// - Returns: true if the request may be repeated after a new login.
  func discardToken(after failure: ClientError) -> Bool {
    guard credentials != nil, failure.kind == .refused,
      failure.cause == .invalidToken || failure.cause == .unauthenticated
    else { return false }
    credentials?.source?.noteRefusal(failure.cause)
    state.withLock { $0 = .unknown }
    return true
  }
}

/// Adds the token and `hasleader` to the metadata of a call, and notes when a write is sent.
struct CallInterceptor: ClientInterceptor {
  let login: Login
  let recipient: TokenRecipient

  @concurrent
  func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>, context: ClientContext,
    next:
      @concurrent (StreamingClientRequest<Input>, ClientContext) async throws
      -> StreamingClientResponse<Output>
  ) async throws -> StreamingClientResponse<Output> {
    var request = request
    if RequestProgress.current?.requiresLeader == true {
      request.metadata.replaceOrAddString("true", forKey: "hasleader")
    }
    if let progress = RequestProgress.current, progress.isWrite {
      // gRPC calls the producer only once there is a connection for the call.
      request.producer = { [producer = request.producer] writer in
        try progress.pin()
        try await producer(writer)
      }
    }
    guard let token = (Login.current ?? login).token(for: recipient) else {
      return try await next(request, context)
    }
    request.metadata.replaceOrAddString(token, forKey: "token")
    return try await next(request, context)
  }
}
