import RelayCore
import Testing

struct PermitCacheTests {
  private var cache = PermitCache<String, String>()

  init() {
    cache.replaceVersion(with: "first")
    cache.note("reads", for: "ada", askedIn: cache.generation, at: .zero)
    cache.note(token: "token", of: "ada", at: .zero)
  }

  @Test mutating func aResponseFromBeforeARevocationIsNotKept() {
    let asked: UInt64 = cache.generation
    cache.replaceVersion(with: "second")
    cache.note("reads", for: "grace", askedIn: asked, at: .zero)
    #expect(cache.current.isEmpty && cache.outdated == ["ada"])
  }

  @Test mutating func permitsOutlastAnOutageButNotTheRelaysOwnRole() {
    cache.note(.unavailable)
    cache.forgetIdleCallers(contact: .zero)
    #expect(cache.permit(for: "ada", at: .seconds(1_000_000)) == "reads")
    cache.note(.denied)
    #expect(cache.current.isEmpty && cache.version == nil)
  }

  @Test(arguments: [
    (1, 1, PermitCache<String, String>.TokenState.valid("ada")), (10, 10, .aging("ada")),
    (100_000, 150, .unchecked(fallback: "ada")), (100_000, 100_000, .unchecked(fallback: nil)),
  ])
  func aTokenAges(now: Int, contact: Int, expected: PermitCache<String, String>.TokenState) {
    #expect(
      cache.state(ofToken: "token", at: .seconds(now), contact: .seconds(contact)) == expected)
  }
}
