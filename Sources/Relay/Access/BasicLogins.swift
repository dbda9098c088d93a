import ConfigSyncClient
import Crypto
import EtcdProtos
import NIOHTTP1
import RelayCore
import StoreModel
import SwiftProtobuf
import Synchronization
import TextCoding

/// Logs HTTP clients in with their passwords, and again whenever the cluster has forgotten the token.
final class BasicLogins: Sendable {
  /// A client without the relay's login.
  private let client: ConfigClient
  private let authority: Authority
  /// Passwords are kept only as keyed hashes.
  private let key = SymmetricKey(size: .bits256)
  private let tokens = Mutex<[[UInt8]: String]>([:])

  init(client: ConfigClient, authority: Authority) {
    self.client = client
    self.authority = authority
  }

  /// - Parameter login: `USER:PASSWORD` in base64.
  func credential(for login: String) async throws(ConfigProblem) -> Credential {
    guard authority.checksCallers else { return .none }
    let hash = Array(HMAC<SHA256>.authenticationCode(for: Array(login.utf8), using: key))
    if let token: String = tokens.withLock({ $0[hash] }), await !authority.refuses(token: token) {
      return .token(token)
    }
    let token: String = try await logIn(with: login)
    tokens.withLock { tokens in
      if tokens.count >= PermitLimits.callers { tokens = [:] }
      tokens[hash] = token
    }
    return .token(token)
  }

  private func logIn(with login: String) async throws(ConfigProblem) -> String {
    guard let bytes: [UInt8] = Base64.padded.decode(login),
      let colon: Int = bytes.firstIndex(of: UInt8(ascii: ":"))
    else {
      throw ConfigProblem(.unauthorized, "Basic authentication needs USER:PASSWORD in base64")
    }
    var request = Etcdserverpb_AuthenticateRequest()
    request.name = String(decoding: bytes[..<colon], as: UTF8.self)
    request.password = String(decoding: bytes[(colon + 1)...], as: UTF8.self)
    do {
      let response: Etcdserverpb_AuthenticateResponse = try decode(
        await client.call(
          RawCall("/etcdserverpb.Auth/Authenticate"), request: request.serializedBytes()))
      return response.token
    } catch let status as RawStatus
      where status.cause != .overloaded && !"\(status)".contains("not enabled")
    {
      throw ConfigProblem(.unauthorized, "\(status)")
    } catch {
      throw ConfigProblem(.serviceUnavailable, "the relay can't check the password: \(error)")
    }
  }
}
