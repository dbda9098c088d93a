import Foundation
import KeyServices
import TestSupport
import Testing

@testable import Encryption
@testable import Store

@Suite(.onSeparateThreads) struct EncryptionTests {
  private let known = Array("known value".utf8)
  private let keyring = Keyring(cluster: 7, replacing: nil)

  private func item(_ value: [UInt8], key: Key = "/a", created: Int64 = 5, version: Int64 = 2)
    -> KeyValue
  {
    KeyValue(
      key: key, value: value, createRevision: Revision(created), modRevision: Revision(9),
      version: version, lease: 0)
  }

  /// Python's `cryptography` 51 has made the fixtures, following formats.md.
  @Test func aKnownKeyringOpensAKnownValue() async throws {
    let (folder, fixtures) = (
      try TemporaryFolder(), repository.appendingPathComponent("Tests/EncryptionTests/Fixtures")
    )
    try Data(repeating: 0x42, count: 32).base64EncodedData().write(
      to: URL(fileURLWithPath: folder.path + "/key"))
    var stored = StoredKeyring(
      generation: 1,
      bytes: [UInt8](try Data(contentsOf: fixtures.appendingPathComponent("keyring.json"))))
    let opened = try await Keyring(opening: stored, with: [.local(file: folder.path + "/key")])
    let text = try Data(contentsOf: fixtures.appendingPathComponent("value.txt")).dropLast()
    let value = [UInt8](try #require(Data(base64Encoded: text)))
    #expect(try opened.decrypt(item(value)) == known)
    #expect(
      try opened.rotated().digest(of: known, at: "/a", like: item(value))
        == EncryptedValue(value)?.digest)
    stored.generation = 2
    await #expect(throws: EncryptionError.self) {
      try await Keyring(opening: stored, with: [.local(file: folder.path + "/key")])
    }
  }

  @Test func eachChangeOfAValueIsFound() throws {
    let former = try keyring.encrypt(known, for: "/a", KeyIncarnation(after: nil))
    let value = try keyring.encrypt(known, for: "/a", KeyIncarnation(of: item([])))
    #expect(try keyring.decrypt(item(value)) == known)
    for bytes in tampered(value, former: former) + [former] {
      // Less than the mark is left of a value that was cut to a few bytes.
      #expect(
        EncryptedValue.isMarked(bytes) && EncryptedValue.mayOccur(in: [0xf7] + bytes)
          || bytes.count < 8)
      #expect(throws: EncryptionError.lost("/a")) { try keyring.decrypt(item(bytes)) }
    }
    for moved in [
      item(value, key: "/b"), item(value, created: 6), item(value, version: 1),
      item(value, version: 3),
    ] {
      #expect(throws: EncryptionError.lost(moved.key)) { try keyring.decrypt(moved) }
    }
    var content = keyring.content
    content.cluster = 8
    #expect(throws: EncryptionError.lost("/a")) {
      try Keyring(generation: 1, content: content).decrypt(item(value))
    }
  }

  @Test func aRequestReadsNoMoreThanATransactionMay() {
    let large = item(Array(repeating: 0, count: 1 << 20))
    let compares = (0..<1000).map { Compare(.from(Key("/\($0)")), .value([])) }
    #expect(throws: StoreError.readsTooMuch(limit: TransactionLimits.readBytes)) {
      try RequestEncryption(nil, isWanted: { _ in false }, read: { _ in [large] })
        .encrypt(.transaction(Transaction(compares: compares, success: [])))
    }
  }

  @Test func keysAreKeptForTheTimeOfGrace() throws {
    var health = KeyringHealth()
    func note(_ result: Result<Keyring?, EncryptionError>, at seconds: Int) {
      health.note(result, of: 1, at: .seconds(seconds), grace: .seconds(60))
    }
    note(.success(keyring), at: 0)
    for time in [100, 159] { note(.failure(.locked("down")), at: time) }
    #expect(try health.keyring(from: 1).generation == 1 && health.failure?.reason == "down")
    #expect(throws: EncryptionError.locked("down")) { try health.keyring(from: 2) }
    note(.failure(.locked("down")), at: 160)
    #expect(throws: EncryptionError.locked("down")) { try health.keyring(from: 1) }
    note(.success(keyring), at: 161)
    #expect(health.opened != nil && health.failure == nil)
  }

  /// Requests are encrypted for a state that is up to two requests old, as at a member that lags. Each is then
  /// either refused without an effect, or does what it does in a store without encryption.
  @Test(arguments: 1...4 as ClosedRange<UInt64>) func aStaleRequestIsRefusedOrRight(seed: UInt64)
    async throws
  {
    let folder = try TemporaryFolder()
    defer { withExtendedLifetime(folder) {} }
    let store = try KeyValueStore(directory: folder.path + "/a", cluster: 7)
    let plain = try KeyValueStore(directory: folder.path + "/b", cluster: 7)
    _ = try store.run(.keyring(StoredKeyring(generation: 1, bytes: [1])))
    #expect(
      try store.run(.keyring(StoredKeyring(generation: 1, bytes: [2])))
        == .failure(.staleEncryption))
    var (random, keyring, refused) = (SeededRandomNumbers(seed: seed), keyring, 0)
    var waiting: [(Transaction, Store.Operation)] = []
    for step in 0..<400 {
      if step % 20 == 0 { keyring = try keyring.rotated() }
      let (request, isSecret) = (Self.request(&random), Bool.random(using: &random))
      let encryption = RequestEncryption(
        keyring, isWanted: { _ in isSecret }, read: { try store.range($0).result.items })
      waiting.append((request, try encryption.encrypt(.transaction(request))))
      while waiting.count > Int.random(in: 0...2, using: &random) {
        guard case (let request, .transaction(let encrypted)) = waiting.removeFirst() else {
          continue
        }
        var result = try store.run(.transaction(encrypted))
        if result == .failure(.staleEncryption) {
          refused += 1
          continue
        }
        if case .success(let done) = result {
          result = .success(try await done.mappingItems(keyring.opened))
        }
        #expect(try result == plain.run(.transaction(request)))
      }
    }
    #expect((20...200).contains(refused))
  }

  private static func request(_ random: inout SeededRandomNumbers) -> Transaction {
    let keys = (["/a", "/b", "/c", "/d"] as [Key]).shuffled(using: &random)
    func value() -> [UInt8] { [UInt8.random(in: 0...1, using: &random)] }
    func write(_ key: Key) -> Store.Operation {
      switch Int.random(in: 0..<5, using: &random) {
      case 0: .delete(DeleteRequest(.single(key), returnsPrevious: true))
      case 1: .put(PutRequest(key, .keep))
      default: .put(PutRequest(key, .set(value()), returnsPrevious: true))
      }
    }
    return Transaction(
      compares: [
        Compare(.single(keys[0]), .value(value()), is: value() == [0] ? .equal : .notEqual)
      ],
      success: [write(keys[0]), write(keys[1])],
      failure: [write(keys[2]), .range(RangeQuery(.from("/")))])
  }
}

extension Keyring {
  fileprivate func opened(_ item: KeyValue) throws -> KeyValue {
    var item = item
    if item.isEncrypted { item.value = try decrypt(item) }
    return item
  }
}

extension KeyValueStore {
  fileprivate func run(_ action: Command.Action) throws -> Result<OperationResult, StoreError> {
    let command = Command(request: RequestID(member: 1, number: 1), action: action)
    return try apply([
      LogCommand(index: current.appliedIndex + 1, term: 1, payload: command.encoded())
    ])[0].outcome.result
  }
}
