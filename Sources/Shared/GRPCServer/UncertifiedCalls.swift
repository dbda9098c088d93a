/// Decides on the calls of clients that have shown no certificate to a TLS listener with `--client-cert-optional`.
package protocol UncertifiedGate: Sendable {
  /// The proof of an admitted call, which holds even after its token has expired.
  associatedtype Proof: Sendable

  /// Admits a call if its token is an issuer's, and has a role.
  func admit(_ call: GRPCCall) async throws(GRPCStatus) -> Proof
  /// Throws if an admitted caller has since lost its roles.
  func confirm(_ proof: Proof) async throws(GRPCStatus)
  /// Answers `Authenticate` in place of the method, which would check a password.
  func logIn(_ call: GRPCCall, request: [UInt8]) async throws(GRPCStatus) -> [UInt8]
}

/// The rules for clients without a certificate that members and relays share.
package enum UncertifiedCalls {
  /// The methods that need no credential: the health, the version, and what `configsync login` needs.
  package static let openMethods: Set<String> = [
    "/configsync.v1.Configuration/Login", "/etcdserverpb.Maintenance/Status",
    "/grpc.health.v1.Health/Check", "/grpc.health.v1.Health/Watch",
  ]
  fileprivate static let passwordLogin: String = "/etcdserverpb.Auth/Authenticate"

  package static let needsIssuer: String =
    "without a client certificate, only the token of a trusted OIDC issuer is accepted"
  package static let needsToken: String =
    needsIssuer
    + ", and the request has none: run 'configsync login' for this endpoint, or pass a token that isn't empty"
  package static let needsRole: String = "this user has no role; bind one in access.yaml"
  package static let isLockedOut: String = "this user is locked out"
  package static let needsAuthentication: String =
    "clients without a certificate are admitted only while authentication is enabled"
  package static let metricsRefusal: String = "/metrics needs a client certificate\n"
}

extension GRPCCall {
  /// True if the client has shown no certificate to a TLS listener.
  package var isUncertified: Bool { peer == nil && connection?.isSecure == true }
}

extension HTTPRequest {
  /// See `GRPCCall.isUncertified`.
  package var isUncertified: Bool { peer == nil && connection?.isSecure == true }
}

extension GRPCServices {
  /// Returns the services with a gate in front of every method but the open ones, so that a new method is closed.
  package func guarded(by gate: some UncertifiedGate) -> GRPCServices {
    wrappingMethods { path, method in
      guard !UncertifiedCalls.openMethods.contains(path) else { return method }
      switch method {
      case .unary(let body, let place, let shortcut):
        return .unary(gate.guarding(body), runs: place, shortcut: shortcut?.forCertifiedCalls)
      case .streaming(let body): return .streaming(gate.guarding(body))
      }
    }
  }
}

extension UnaryShortcut {
  fileprivate var forCertifiedCalls: UnaryShortcut {
    UnaryShortcut(
      attempt: { [attempt] in $0.isUncertified ? .declined : attempt($0, $1) }, barrier: barrier,
      abandon: abandon)
  }
}

extension UncertifiedGate {
  fileprivate func guarding(_ body: @escaping GRPCMethod.Unary) -> GRPCMethod.Unary {
    { call, request in
      do throws(GRPCStatus) {
        if call.isUncertified, call.path == UncertifiedCalls.passwordLogin {
          return .success(try await logIn(call, request: request))
        }
        if call.isUncertified { _ = try await admit(call) }
      } catch {
        return .failure(error)
      }
      return await body(call, request)
    }
  }

  /// A stream outlasts its caller's role, so each of its requests and responses is confirmed.
  fileprivate func guarding(_ body: @escaping GRPCMethod.Streaming) -> GRPCMethod.Streaming {
    { call, requests, writer in
      guard call.isUncertified else { return await body(call, requests, writer) }
      let proof: Proof
      do throws(GRPCStatus) { proof = try await admit(call) } catch { return error }
      let (endings, ending) = AsyncStream<GRPCStatus>.makeStream()
      let confirmOrEnd: @Sendable () async throws -> Void = {
        do throws(GRPCStatus) {
          try await confirm(proof)
        } catch {
          ending.yield(error)
          throw error
        }
      }
      let confirmed = AsyncStream<[UInt8]> {
        guard let request: [UInt8] = await requests.first(where: { _ in true }),
          (try? await confirmOrEnd()) != nil
        else { return nil }
        return request
      }
      let confirming = GRPCResponseWriter(transmit: { messages in
        try await confirmOrEnd()
        try await writer.send(all: messages)
      })
      return await withDiscardingTaskGroup { group in
        group.addTask { ending.yield(await body(call, confirmed, confirming)) }
        defer { group.cancelAll() }
        return await endings.first { _ in true } ?? GRPCStatus(.cancelled, "context canceled")
      }
    }
  }
}
