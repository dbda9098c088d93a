import Cluster
import GRPCServer
import Store

extension KVService {
  /// The shortcut for small reads of the newest keys. It declines whatever would fail, count against a user's
  /// limit or suspend, so errors and the audit log have a single path.
  var rangeShortcut: UnaryShortcut {
    UnaryShortcut(attempt: attemptRange) { [member = base.member] in
      do throws(ClusterError) {
        return .success(try await member.readBarrier())
      } catch {
        return .failure(GRPCStatus(error))
      }
    }
  }

  @Sendable private func attemptRange(_ call: GRPCCall, _ request: [UInt8]) -> UnaryShortcut.Outcome
  {
    guard base.shares == nil, !base.member.needsFirstSync, !base.member.isFenced,
      (try? base.checkLeader(call)) != nil,
      let range: RangeCall = RangeCall(wire: request)
    else { return .declined }
    if !range.isSerializable {
      guard !base.member.isLearner else { return .declined }
      guard let barrier: Result<Void, GRPCStatus> = call.barrier else { return .needsBarrier }
      guard case .success = barrier else { return .declined }
    }
    let session: Session = base.session(call)
    guard let answer: RangeAnswer = session.immediateAnswer(range.query),
      let response: [UInt8] = session.revealFromMemory(response: encode(answer)),
      !base.member.isFenced
    else { return .declined }
    return .answered(response)
  }
}
