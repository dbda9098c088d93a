import EtcdProtos
import Foundation
import GRPCServer
import Identity

/// The proof of identity that a caller has shown.
enum Credential: Hashable, Sendable {
  case none
  case token(String)
  indirect case certificate(Configsync_V1_RightsRequest.Certificate)
  /// The caller that a token has proven before.
  indirect case proven(Configsync_V1_ProvenCaller)

  /// The token of a forwarded request whose caller has none. Without one, the cluster would take the relay's
  /// certificate for the caller's.
  static let anonymousToken: String = "anonymous"

  init(token: String?, peer: PeerCertificate?) {
    if let token, !token.isEmpty {
      self = token == Credential.anonymousToken ? .none : .token(token)
    } else if let peer {
      var certificate = Configsync_V1_RightsRequest.Certificate()
      certificate.commonName = peer.commonName ?? ""
      certificate.uris = peer.uris
      self = .certificate(certificate)
    } else {
      self = .none
    }
  }

  init(of call: GRPCCall) {
    self.init(token: call.metadata["token"] ?? call.metadata["authorization"], peer: call.peer)
  }

  init(_ request: Configsync_V1_RightsRequest) {
    switch request.caller {
    case nil: self = .none
    case .token(let token): self = .token(token)
    case .certificate(let certificate): self = .certificate(certificate)
    case .proven(let caller): self = .proven(caller)
    }
  }

  var request: Configsync_V1_RightsRequest {
    var request: Configsync_V1_RightsRequest = Configsync_V1_RightsRequest()
    switch self {
    case .none: break
    case .token(let token): request.token = token
    case .certificate(let certificate): request.certificate = certificate
    case .proven(let caller): request.proven = caller
    }
    return request
  }

  /// The token to forward.
  var token: String {
    if case .token(let token) = self { token } else { Credential.anonymousToken }
  }
}
