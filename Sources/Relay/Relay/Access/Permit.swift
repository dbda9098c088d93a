import EtcdAPI
import EtcdProtos
import Foundation
import GRPCServer
import Store
import TextCoding

/// The permissions of a caller at one version.
final class Permit: Sendable {
  /// The secrets that a caller sees in a read.
  enum Sight: Sendable {
    case all
    /// The caller sees only the secrets that these rights let it read.
    case masked(Rights)

    func masks(_ key: Key) -> Bool {
      guard case .masked(let rights) = self else { return false }
      return (try? rights.checkRead(.single(key))) == nil
    }
  }

  let response: Configsync_V1_RightsResponse
  let rights: Rights

  init(_ response: Configsync_V1_RightsResponse) {
    self.response = response
    rights = Rights(response)
  }

  /// The permit of every caller while authentication is disabled, and of a trusted one.
  static let open: Permit = Permit(Configsync_V1_RightsResponse())

  /// True if the cluster can't describe permissions, so that each range must be tried with the caller's token.
  var needsProbes: Bool { response.authEnabled && response.version.isEmpty }
  var user: String { String(decoding: response.caller.user, as: UTF8.self) }

  /// Throws if the cluster does not accept the caller at all.
  func checkCaller() throws(GRPCStatus) {
    let error: AuthError
    switch response.refusal {
    case .none: return
    case .unknownUser: error = .callerUnknown
    case .invalidToken: error = .tokenInvalid
    case .denied, .UNRECOGNIZED: error = .permissionDenied
    }
    var status: GRPCStatus = GRPCStatus(error)
    if !response.detail.isEmpty { status.detail = response.detail }
    throw status
  }

  /// Checks an operation as a member does.
  func check(_ operation: Store.Operation) throws(GRPCStatus) -> Sight {
    try checkCaller()
    if (try? rights.check(operation)) != nil { return .all }
    if rights.allowsOnlyMasked(operation) { return .masked(rights) }
    let request: String =
      switch operation {
      case .range(let query): "to read \(Permit.text(of: query.range))"
      case .delete(let delete): "to write \(Permit.text(of: delete.range))"
      case .put, .transaction: "for this request"
      }
    throw GRPCStatus(AuthError.permissionDenied)
      .with(detail: "user \(KeyRangeText.quoted(user.utf8)) has no permission \(request)")
  }

  private static func text(of range: KeyRange) -> String {
    KeyRangeText.describe(key: range.wire.start, end: range.wire.end)
  }
}

extension Store.Operation {
  /// The ranges that the operation reads or compares, in both branches.
  var readRanges: [KeyRange] {
    switch self {
    case .range(let query): [query.range]
    case .put, .delete: []
    case .transaction(let transaction):
      transaction.compares.map(\.range)
        + (transaction.success + transaction.failure).flatMap(\.readRanges)
    }
  }
}
