import GRPCServer
import Testing

@testable import EtcdAPI

struct ErrorTableTests {
  private struct DiskFailure: Error {}

  @Test func onlyAnErrorWithoutAStatusIsReported() {
    var reported: [any Error] = []
    let errors: [any Error] = [GRPCStatus.noLeader, CancellationError(), DiskFailure()]
    let statuses: [GRPCStatus] = errors.map { GRPCStatus($0, ifUnknown: { reported.append($0) }) }
    #expect(statuses.map(\.code) == [.unavailable, .cancelled, .internalError])
    #expect(reported.map { $0 is DiskFailure } == [true])
  }
}
