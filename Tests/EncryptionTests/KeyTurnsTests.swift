import Testing

@testable import Encryption
@testable import Store

struct KeyTurnsTests {
  private let turns: KeyTurns = KeyTurns()

  private func reserve(afterApplied version: Int64, created: Int64 = 5) throws -> KeyIncarnation {
    let applied: KeyValue = KeyValue(
      key: "/a", value: [], createRevision: Revision(created), modRevision: Revision(9),
      version: version, lease: 0)
    let reserved: KeyIncarnation? = turns.reserveVersion(of: "/a") { applied }
    return try #require(reserved)
  }

  @Test func proposedPutsGetConsecutiveVersions() throws {
    let first: KeyIncarnation = try reserve(afterApplied: 1)
    let second: KeyIncarnation = try reserve(afterApplied: 1)
    turns.release(first, of: "/a", result: .applied)
    let third: KeyIncarnation = try reserve(afterApplied: 2)
    #expect([first, second, third].map(\.version) == [2, 3, 4])
  }

  @Test func aFailureOrAnotherWriterResetsTheGuess() throws {
    let first: KeyIncarnation = try reserve(afterApplied: 1)
    _ = try reserve(afterApplied: 1)
    turns.release(first, of: "/a", result: .failed)
    #expect(try reserve(afterApplied: 1).version == 2)
    #expect(try reserve(afterApplied: 7).version == 8)
    let recreated: KeyIncarnation = try reserve(afterApplied: 1, created: 20)
    #expect(recreated.version == 2 && recreated.createRevision == Revision(20))
  }

  @Test func aMissingKeyHasNoNextVersionToReserve() {
    #expect(turns.reserveVersion(of: "/a") { nil } == nil)
  }
}
