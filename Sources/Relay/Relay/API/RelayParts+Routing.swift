import EtcdAPI
import GRPCServer
import RelayCore
import Store
import TextCoding

extension RelayParts {
  /// Returns the coverage of ranges that the replica can't answer.
  func coverage(ofUnanswered ranges: [KeyRange]) -> ReadRoute.Coverage {
    guard let overlapping: KeyRange = ranges.first(where: scope.overlaps) else {
      return !ranges.isEmpty && ranges.allSatisfy(scope.wants) ? .denied : .outside
    }
    // A transaction may combine replicated keys with others.
    if keeper.served?.replica.covers(overlapping) == true { return .unsupported }
    clientLog.noteWideRead(
      of: KeyRangeText.describe(key: overlapping.wire.start, end: overlapping.wire.end))
    return .partial
  }

  /// Throws if `ReadRoute` refuses a read or a watch. Each one that is stale or forwarded passes through here.
  ///
  /// - Parameter secret: a secret that the caller may read, and that the relay lacks.
  func checkRoute(
    of call: GRPCCall, for request: ReadRoute.Request = .acceptsStale, coverage: ReadRoute.Coverage,
    lacking secret: Key? = nil
  ) throws(GRPCStatus) {
    let view: CanaryView? = SecretsView(of: call) == .opened ? keeper.served?.canary : nil
    let isForwardable: Bool =
      if case .certificate = Credential(of: call) { !authority.checksCallers } else { true }
    let route = ReadRoute(
      for: request, coverage: coverage, lacksSecret: secret != nil,
      canary: view.map { $0.selectionSeconds == nil ? .live : .candidate } ?? .disabled,
      isForwardable: isForwardable, isOnline: keeper.isOnline)
    guard case .refuse(let refusal) = route else { return }
    switch refusal {
    case .unreachable: throw keeper.unreachable
    case .needsToken: throw Forwarder.needsToken
    case .compacted: throw GRPCStatus(StoreError.compacted(oldest: Revision(0)))
    case .secretWithheld:
      throw GRPCStatus(
        .failedPrecondition, "configsync: " + settings.explainWithheldSecret(secret ?? scope.anchor)
      )
    case .deniedToRelay:
      throw GRPCStatus(AuthError.permissionDenied).with(
        detail: "the relay's user has no permission to read these keys")
    case .bypassesCandidate:
      let cause: String =
        coverage == .partial ? "reaches beyond the canary relay's --prefix" : "must be forwarded"
      throw GRPCStatus(
        .failedPrecondition, "configsync: the request \(cause), so it would bypass the candidate")
    }
  }

  func noteSecretRead(of range: KeyRange, by credential: Credential) async {
    clientLog.noteSecretRead(
      of: range, by: (try? await authority.permit(for: credential))?.user ?? "")
  }
}
