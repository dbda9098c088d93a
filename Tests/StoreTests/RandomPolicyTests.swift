import Foundation
import TestSupport
import Testing

@testable import Store

/// Random permissions and requests, each compared with a reference that knows keys alone, and no ranges.
///
/// `POLICY_REQUESTS=1000000 swift test --filter RandomPolicy` runs longer; `POLICY_SEED` gives other ones.
struct RandomPolicyTests {
  private static func variable(_ name: String, _ standard: Int) -> Int {
    ProcessInfo.processInfo.environment[name].flatMap { Int($0) } ?? standard
  }

  /// The reference. It asks for each key of a request whether one of the permissions names it.
  private struct Reference {
    /// Keys at and right after each boundary, so that any difference between two ranges shows.
    static let boundaries: [Key] = ["a", "aa", "b", "ba", "c", "cc", "d"]
    static let keys = (boundaries + [Key("z")]).flatMap {
      [$0, Key($0.bytes + [0]), Key($0.bytes + [1])]
    }
    var permissions: [Permission]

    private func may(_ reads: Bool, _ range: KeyRange) -> Bool {
      let fit = permissions.filter { reads ? $0.kind.reads : $0.kind.writes }
      // An empty range is asked for by its first key.
      let asked = range.isEmpty ? [range.start] : Self.keys.filter(range.contains)
      return asked.allSatisfy { key in fit.contains { $0.range.contains(key) } }
    }

    func may(_ operation: Store.Operation) -> Bool {
      switch operation {
      case .range(let query): may(true, query.range)
      case .put(let put):
        may(false, .single(put.key)) && (!put.returnsPrevious || may(true, .single(put.key)))
      case .delete(let delete):
        may(false, delete.range) && (!delete.returnsPrevious || may(true, delete.range))
      case .transaction(let transaction):
        transaction.compares.allSatisfy { may(true, $0.range) }
          && (transaction.success + transaction.failure).allSatisfy(may)
      }
    }
  }

  /// A source of random requests.
  private struct Requests {
    var random = SeededRandomNumbers(seed: UInt64(variable("POLICY_SEED", 1)))

    mutating func range() -> KeyRange {
      let start = Reference.boundaries.randomElement(using: &random) ?? "a"
      switch Int.random(in: 0...5, using: &random) {
      case 0...1: return .single(start)
      case 2: return .from(start)
      default: return .between(start, Reference.boundaries.randomElement(using: &random) ?? "b")
      }
    }

    mutating func operation(depth: Int = 0) -> Store.Operation {
      let previous = Bool.random(using: &random)
      switch Int.random(in: 0...(depth < 3 ? 5 : 3), using: &random) {
      case 0: return .range(RangeQuery(range(), content: previous ? .countOnly : .full))
      case 1: return .delete(DeleteRequest(range(), returnsPrevious: previous))
      case 2...3: return .put(PutRequest(range().start, .set([1]), returnsPrevious: previous))
      default:
        let compares = previous ? [Compare(range(), .version(1))] : []
        // Each branch has one operation: the store refuses two puts of one key for another reason.
        return .transaction(
          Transaction(
            compares: compares, success: [operation(depth: depth + 1)],
            failure: [operation(depth: depth + 1)]))
      }
    }
  }

  @Test(.integration) func theClusterAgreesWithTheReference() throws {
    let store = try AppliedStore()
    var requests = Requests()
    var permissions: [Permission] = []
    for change: AuthChange in [
      .addUser(.root, passwordHash: nil), .giveRole(.root, to: .root), .addRole("r"),
      .addUser("u", passwordHash: nil), .giveRole("r", to: "u"), .enable,
    ] { _ = try store.apply(.auth(change)).result.get() }
    var allowed = 0
    let count = Self.variable("POLICY_REQUESTS", 10_000)
    for number in 0..<count {
      // The proof of a request is older than a change of rights that comes before it in the log.
      let user = Caller.user("u", provenAt: store.store.auth.version.revision)
      if number % 4 == 0 {
        if permissions.count > 3 {
          let former = permissions.removeFirst()
          _ = try store.apply(.auth(.revoke(former.range, from: "r"))).result.get()
        }
        let kind =
          [Permission.Kind.read, .write, .readWrite].randomElement(using: &requests.random) ?? .read
        let permission = Permission(kind, requests.range())
        permissions.removeAll { $0.range == permission.range }
        permissions.append(permission)
        _ = try store.apply(.auth(.grant(permission, to: "r"))).result.get()
      }
      let operation = requests.operation()
      let outcome = try store.apply(
        .transaction(Transaction(success: [operation])), for: user
      ).result
      let isRefused = outcome == .failure(.auth(.permissionDenied))
      #expect(
        isRefused != Reference(permissions: permissions).may(operation),
        "\(permissions): \(operation)")
      if !isRefused { allowed += 1 }
    }
    #expect(allowed > count / 20 && allowed < count, "both answers are tried")
  }
}
