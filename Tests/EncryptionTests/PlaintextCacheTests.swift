import Testing

@testable import Encryption
@testable import Store

struct PlaintextCacheTests {
  private let keyring: Keyring = Keyring(cluster: 7, replacing: nil)

  private func item(_ plaintext: [UInt8]) throws -> KeyValue {
    KeyValue(
      key: "/a", value: try keyring.encrypt(plaintext, for: "/a", KeyIncarnation(after: nil)),
      createRevision: Revision(2), modRevision: Revision(2), version: 1, lease: 0)
  }

  @Test func onlyTheItemThatWasDecryptedIsFound() throws {
    let stored: KeyValue = try item([1, 2, 3])
    #expect(keyring.cachedPlaintext(of: stored) == nil)
    _ = try keyring.decrypt(stored)
    #expect(keyring.cachedPlaintext(of: stored) == [1, 2, 3])
    var others: [KeyValue] = [stored, stored]
    others[0].key = "/b"
    others[1].version = 2
    for position in stored.value.indices {
      var damaged: KeyValue = stored
      damaged.value[position] ^= 1
      others.append(damaged)
    }
    #expect(others.allSatisfy { keyring.cachedPlaintext(of: $0) == nil })
  }

  @Test func noLaterKeyringInheritsPlaintext() throws {
    let stored: KeyValue = try item([1])
    _ = try keyring.decrypt(stored)
    #expect(try keyring.rotated().cachedPlaintext(of: stored) == nil)
    var health: KeyringHealth = KeyringHealth()
    health.note(.success(keyring), of: 1, at: .zero, grace: .seconds(60))
    health.note(.failure(.locked("down")), of: 1, at: .seconds(1), grace: .seconds(60))
    #expect(health.opened?.cachedPlaintext(of: stored) == [1])
    health.note(.failure(.locked("down")), of: 1, at: .seconds(61), grace: .seconds(60))
    #expect(health.opened?.cachedPlaintext(of: stored) == nil)
  }

  @Test func theCacheStaysWithinItsLimit() throws {
    let cache: PlaintextCache = PlaintextCache(limit: 20_000)
    let plaintext: [UInt8] = [UInt8](repeating: 1, count: 1000)
    let items: [KeyValue] = try (0..<50).map { _ in try item(plaintext) }
    for stored in items { cache.store(plaintext, of: stored) }
    let found: [KeyValue] = items.filter { cache.plaintext(of: $0) != nil }
    #expect(found.count < 10 && found.last == items.last)
    let large: KeyValue = try item(plaintext + plaintext)
    cache.store(plaintext + plaintext, of: large)
    #expect(cache.plaintext(of: large) == nil)
  }
}
