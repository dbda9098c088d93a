import Cluster
import Foundation
import GRPCServer
import Store

/// The audit of one call: it knows the client, and writes to the member's audit log.
struct CallAudit: Sendable {
  let log: AuditLog?
  let member: ClusterMember
  /// The path of the method, with a slash in front.
  let path: String
  let address: String?

  /// Returns the name of a call's user; nil if it has none. After the request it may no longer be known,
  /// as when a user deletes itself.
  func user(of session: Session) async -> String? {
    // An invalid token names nobody, and is refused for that.
    let caller = (try? await session.caller()) ?? .nobody
    return caller.user?.description ?? session.certified
  }

  /// Adds an administrative request, or a refused one.
  ///
  /// - Parameters:
  ///   - user: the name of the user; nil if there is none.
  ///   - error: nil if the request was done.
  ///   - about: the names that the request holds.
  func note(
    _ user: String?, _ error: (any Error)? = nil, about: @autoclosure () -> [String: String]
  ) {
    guard let log else { return }
    let status = error.map { GRPCStatus($0) }
    let now = Date()
    log.add(
      AuditEntry(
        time: now.formatted(.iso8601), user: user, address: address,
        method: String(path.dropFirst()),
        outcome: status.map { $0.isRefusal ? .refused : .failed } ?? .done,
        reason: status?.message, revision: member.store.current.revision.rawValue, about: about()),
      at: Int64(now.timeIntervalSince1970))
  }
}

extension GRPCStatus {
  /// True if permissions forbid the request, or the caller has not proven who it is.
  var isRefusal: Bool {
    switch code {
    case .permissionDenied, .unauthenticated: true
    // etcd has no code of its own for these two.
    case .invalidArgument:
      self == GRPCStatus(AuthError.callerUnknown)
        || self == GRPCStatus(AuthError.authenticationFailed)
    default: false
    }
  }
}
