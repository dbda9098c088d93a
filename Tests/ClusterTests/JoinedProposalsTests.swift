import Raft
import Testing

@testable import Cluster

struct JoinedProposalsTests {
  @Test func proposalsKeepTheirOrderAmongOtherEvents() {
    let sizes: [Int?] = [4, 6, 1, nil, 1, 11, 2, 2]
    let events = sizes.enumerated().map { id, size -> LoopEvent in
      guard let size else { return .readsWaiting }
      let payload = [UInt8](repeating: 0, count: size)
      return .raft(.proposed([Proposal(id: UInt64(id), payload: payload, change: nil)]))
    }
    let ids = events.joiningProposals(limit: 10).map { event -> [UInt64]? in
      if case .raft(.proposed(let proposals)) = event { proposals.map(\.id) } else { nil }
    }
    #expect(ids == [[0, 1], [2], nil, [4], [5], [6, 7]])
  }
}
