// A stored keyring is JSON: `wrappings` has the newest data key, wrapped by each master key, and `content` has
// all data keys and the held private keys, encrypted by AES-256-GCM with a key derived from the newest data key.
// So one call to any master key opens all of it.

import Crypto
import Foundation
package import KeyServices
package import Store

/// The opened keys with which a cluster encrypts values.
package struct Keyring: Sendable, CustomReflectable {
  struct DataKey: Codable, Sendable {
    var id = UInt64.random(in: 0...UInt64.max)
    var seed = SymmetricKey(size: .bits256).withUnsafeBytes { Data($0) }

    /// The key that encrypts the keyring's content.
    var keyringKey: SymmetricKey { KeyDerivation(seed: seed).key(for: "keyring") }
  }

  struct Content: Codable, Sendable {
    /// The cluster that created the keyring. It stays the same in a cluster that is restored from a backup.
    var cluster: UInt64
    /// Tells the keyring from that of a rebuilt cluster with the same ID; nil if it is older than this field.
    var epoch: UInt64? = .random(in: 1 ... .max)
    /// The key for new values.
    var newest = DataKey()
    var former: [DataKey] = []
    /// The private keys that open sealed values, by source.
    var heldKeys: [String: [String]] = [:]
  }

  struct Wrapped: Codable {
    var version = 1
    /// The newest data key, by the name of the master key that has wrapped it.
    var wrappings: [String: Data]
    var content: Data
    /// A copy of `Content.epoch`, which is no secret.
    var epoch: UInt64?

    init(wrappings: [String: Data], content: Data) {
      (self.wrappings, self.content) = (wrappings, content)
    }

    init(_ stored: StoredKeyring) throws(EncryptionError) {
      guard let read = try? JSONDecoder().decode(Wrapped.self, from: Data(stored.bytes)),
        read.version == 1
      else {
        throw .locked(
          "the cluster's keyring is corrupt, or was written by a newer version of configsync")
      }
      self = read
    }

    /// Returns the names of the wrappings that a master key may have made under another name, sorted.
    func otherNames(of master: MasterKey, than name: String) -> [String] {
      wrappings.keys.filter { $0 != name && master.mayBeNamed($0) }.sorted()
    }
  }

  package let generation: Int64
  let content: Content
  var cache: PlaintextCache = PlaintextCache()
  /// The derivation from the newest data key, which every write needs twice.
  let newestDerivation: KeyDerivation

  init(generation: Int64, content: Content) {
    self.generation = generation
    self.content = content
    newestDerivation = KeyDerivation(seed: content.newest.seed)
  }

  package var customMirror: Mirror { Mirror(self, children: ["generation": generation]) }
  package var dataKeyCount: Int { content.former.count + 1 }
  package var sourcesWithHeldKeys: [String] { content.heldKeys.keys.sorted() }
  package func heldKeys(of source: String) -> [String] { content.heldKeys[source] ?? [] }

  /// Returns the derivation from a data key; nil if the keyring lacks that key.
  func derivation(from dataKey: UInt64) -> KeyDerivation? {
    if dataKey == content.newest.id { return newestDerivation }
    return content.former.last { $0.id == dataKey }.map { KeyDerivation(seed: $0.seed) }
  }
}

// MARK: - The next generation

extension Keyring {
  /// Creates a keyring with one new data key. It opens no value of `former`.
  package init(cluster: UInt64, replacing former: StoredKeyring?) {
    self.init(generation: (former?.generation ?? 0) + 1, content: Content(cluster: cluster))
  }

  /// Returns the keyring with a new data key for new values.
  package func rotated() throws(EncryptionError) -> Keyring {
    guard dataKeyCount < EncryptionLimits.dataKeys else {
      throw .refused("the keyring has reached its limit of \(dataKeyCount) data keys")
    }
    var next = content
    next.former.append(next.newest)
    next.newest = DataKey()
    return Keyring(generation: generation + 1, content: next)
  }

  /// Returns the keyring with other private keys for a source.
  package func holding(_ keys: [String], of source: String) throws(EncryptionError) -> Keyring {
    var next = content
    next.heldKeys[source] = keys.isEmpty ? nil : Set(keys).sorted()
    guard next.heldKeys.flatMap({ [$0] + $1 }).joined().utf8.count <= EncryptionLimits.heldBytes
    else {
      throw .refused(
        "the cluster can store at most \(EncryptionLimits.heldBytes) bytes of private keys")
    }
    return Keyring(generation: generation + 1, content: next)
  }
}

// MARK: - Master keys

extension Keyring {
  /// Returns the names of the master keys that open a keyring, sorted; none if it is damaged.
  package static func masterKeys(of stored: StoredKeyring) -> [String] {
    (try? Wrapped(stored))?.wrappings.keys.sorted() ?? []
  }

  package static func epoch(of stored: StoredKeyring) -> UInt64? { (try? Wrapped(stored))?.epoch }

  /// Opens a keyring with the first of `masters` that unwraps its data key.
  ///
  /// Each master key first tries the wrapping that has its name, and then those that it may have made
  /// under another name. The keyring's content is authenticated, so a wrong match opens nothing.
  init(opening stored: StoredKeyring, with masters: [MasterKey]) async throws(EncryptionError) {
    let wrapped = try Wrapped(stored)
    let names: [Result<String, KeyServiceError>] = MasterKey.wrappingNames(of: masters)
    var problems: [String] = []
    var attempts: [(master: Int, name: String, isOwn: Bool)] = []
    var renamings: [(master: Int, name: String, isOwn: Bool)] = []
    for (index, name) in names.enumerated() {
      switch name {
      case .failure(let error): problems.append(error.description)
      case .success(let name):
        attempts.append((index, name, true))
        renamings += wrapped.otherNames(of: masters[index], than: name).map { (index, $0, false) }
      }
    }
    var unreachable: Set<Int> = []
    var renamingProblems: [String] = []
    for (index, name, isOwn) in attempts + renamings where !unreachable.contains(index) {
      guard let wrapping: Data = wrapped.wrappings[name] else { continue }
      let failure: KeyServiceError
      do throws(KeyServiceError) {
        let seed: Data = Data(try await masters[index].unwrap([UInt8](wrapping)).bytes)
        if let opened: Keyring = Keyring(opening: stored, dataKey: DataKey(seed: seed)) {
          self = opened
          return
        }
        failure = KeyServiceError("the cluster's keyring is corrupt")
      } catch {
        failure = error
      }
      if failure.isTransient { unreachable.insert(index) }
      if isOwn {
        problems.append(failure.description)
      } else if !renamingProblems.contains(failure.description) {
        renamingProblems.append(failure.description)
      }
    }
    guard problems.isEmpty else { throw .locked(problems.joined(separator: "; ")) }
    let needed: String = Keyring.masterKeys(of: stored).joined(separator: " or ")
    let reason: String =
      "the cluster needs \(needed), which is not in this member's --encryption-config"
    throw .locked(([reason] + renamingProblems).joined(separator: "; "))
  }

  /// Opens a keyring with its newest data key; nil if that is another one, or the keyring is corrupt.
  init?(opening stored: StoredKeyring, dataKey: DataKey) {
    guard
      let json: Data = try? AES.GCM.open(
        .init(combined: Wrapped(stored).content), using: dataKey.keyringKey,
        authenticating: Array("\(stored.generation)".utf8)),
      let content: Content = try? JSONDecoder().decode(Content.self, from: json)
    else { return nil }
    self.init(generation: stored.generation, content: content)
  }

  /// Wraps the keyring for each of `masters`.
  ///
  /// - Throws: `EncryptionError.locked` unless each of them also unwraps it. A key that may only encrypt would
  ///   lock the cluster out.
  package func wrapped(by masters: [MasterKey]) async throws(EncryptionError) -> StoredKeyring {
    guard !masters.isEmpty else { throw .notConfigured }
    do {
      var wrappings: [String: Data] = [:]
      for (master, name) in zip(masters, MasterKey.wrappingNames(of: masters)) {
        let name: String = try name.get()
        let wrapping: KeyMaterial = try await master.wrap([UInt8](content.newest.seed))
        try await verify(wrapping, by: master, named: name)
        wrappings[name] = Data(wrapping.bytes)
      }
      return try stored(with: wrappings)
    } catch {
      throw .locked("\(error)")
    }
  }

  /// Checks that a master key also unwraps the data key that it has wrapped.
  func verify(_ wrapping: KeyMaterial, by master: MasterKey, named name: String)
    async throws(KeyServiceError)
  {
    guard try await master.unwrap(wrapping.bytes).bytes == [UInt8](content.newest.seed) else {
      throw KeyServiceError("\(name) returned a different key than the one it wrapped")
    }
  }

  /// Wraps the keyring for the master keys of the one before it, which must have the same newest data key.
  package func wrapped(like former: StoredKeyring) throws -> StoredKeyring {
    guard former.generation == generation - 1 else { throw StoreError.staleEncryption }
    return try stored(with: Wrapped(former).wrappings)
  }

  func stored(with wrappings: [String: Data]) throws -> StoredKeyring {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .sortedKeys
    let box = try AES.GCM.seal(
      try encoder.encode(content), using: content.newest.keyringKey,
      authenticating: Array("\(generation)".utf8))
    var wrapped = Wrapped(wrappings: wrappings, content: Data(box.nonce) + box.ciphertext + box.tag)
    wrapped.epoch = content.epoch
    return StoredKeyring(generation: generation, bytes: [UInt8](try encoder.encode(wrapped)))
  }
}

extension MasterKey {
  /// Returns the names under which the keys' wrappings are stored.
  ///
  /// Two keys can have the same name in different Vault servers, namespaces or AWS regions. The later
  /// ones get `#2`, `#3` and so on, so that each has a wrapping of its own.
  static func wrappingNames(of masters: [MasterKey]) -> [Result<String, KeyServiceError>] {
    var counts: [String: Int] = [:]
    return masters.map { master in
      Result { () throws(KeyServiceError) in try master.name() }.map { name in
        if case .local = master { return name }
        let count: Int = (counts[name] ?? 0) + 1
        counts[name] = count
        return count == 1 ? name : "\(name)#\(count)"
      }
    }
  }
}
