import ConfigSyncClient
import Crypto
import EtcdAPI
import EtcdProtos
import GRPCServer
import NIOHTTP1
import RelayCore
import StoreModel
import SwiftProtobuf
import Synchronization
import TextCoding

/// Logs the clients of both interfaces in with their passwords, and remembers their tokens for an outage.
final class BasicLogins: Sendable {
  private static let path: String = "/etcdserverpb.Auth/Authenticate"

  /// A client without the relay's login.
  private let client: ConfigClient
  private let authority: Authority
  private let keeper: ReplicaKeeper
  /// Passwords are kept only as keyed hashes.
  private let key = SymmetricKey(size: .bits256)
  private let logins = Mutex<[[UInt8]: Etcdserverpb_AuthenticateResponse]>([:])

  init(client: ConfigClient, authority: Authority, keeper: ReplicaKeeper) {
    self.client = client
    self.authority = authority
    self.keeper = keeper
  }

  /// Returns the credential for an HTTP request. It logs in only if the cluster has forgotten the last token.
  ///
  /// - Parameter login: `USER:PASSWORD` in base64.
  func credential(for login: String) async throws(ConfigProblem) -> Credential {
    guard authority.checksCallers else { return .none }
    guard let bytes: [UInt8] = Base64.padded.decode(login),
      let colon: Int = bytes.firstIndex(of: UInt8(ascii: ":"))
    else {
      throw ConfigProblem(.unauthorized, "Basic authentication needs USER:PASSWORD in base64")
    }
    var request = Etcdserverpb_AuthenticateRequest()
    request.name = String(decoding: bytes[..<colon], as: UTF8.self)
    request.password = String(decoding: bytes[(colon + 1)...], as: UTF8.self)
    if let known: Etcdserverpb_AuthenticateResponse = await lastLogin(of: request) {
      return .token(known.token)
    }
    do {
      return .token(try await logIn(with: request).token)
    } catch let status as RawStatus
      where status.cause != .overloaded && !"\(status)".contains("not enabled")
    {
      throw ConfigProblem(.unauthorized, "\(status)")
    } catch {
      throw ConfigProblem(.serviceUnavailable, "the relay can't check the password: \(error)")
    }
  }

  /// Answers `Authenticate`: with a new token, or with the last one while the cluster is unreachable.
  func authenticate(_ request: Etcdserverpb_AuthenticateRequest) async throws(GRPCStatus)
    -> Etcdserverpb_AuthenticateResponse
  {
    if !keeper.isOnline, let known: Etcdserverpb_AuthenticateResponse = await lastLogin(of: request)
    {
      return known
    }
    do {
      return try await logIn(with: request)
    } catch let status as RawStatus {
      throw GRPCStatus(status)
    } catch {
      if let known: Etcdserverpb_AuthenticateResponse = await lastLogin(of: request) {
        return known
      }
      throw GRPCStatus.noLeader.with(detail: "the relay can't check the password: \(error)")
    }
  }

  private func lastLogin(of request: Etcdserverpb_AuthenticateRequest) async
    -> Etcdserverpb_AuthenticateResponse?
  {
    guard let known = logins.withLock({ $0[hash(of: request)] }),
      await !authority.refuses(token: known.token)
    else { return nil }
    return known
  }

  private func logIn(with request: Etcdserverpb_AuthenticateRequest) async throws
    -> Etcdserverpb_AuthenticateResponse
  {
    let response: Etcdserverpb_AuthenticateResponse = try decode(
      await client.call(
        RawCall(Self.path, metadata: ["configsync-detail": "true"]),
        request: request.serializedBytes()))
    logins.withLock { logins in
      if logins.count >= PermitLimits.callers { logins = [:] }
      logins[hash(of: request)] = response
    }
    return response
  }

  private func hash(of request: Etcdserverpb_AuthenticateRequest) -> [UInt8] {
    Array(
      HMAC<SHA256>.authenticationCode(
        for: Array("\(request.name.utf8.count):\(request.name)\(request.password)".utf8), using: key
      ))
  }
}
