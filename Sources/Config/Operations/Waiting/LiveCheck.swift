package import Compiler
package import Reconciler
package import RecordModel
package import Records

/// Reads the keys that a change is for. A commit's record doesn't prove that they have its values: it may share its
/// revision with a later commit, and a manual write may have replaced them.
package struct LiveCheck: Sendable {
  package enum Result: Equatable, Sendable {
    case live
    /// The user may not read the keys, or their values are unknown.
    case unconfirmed
    /// The payload is the reason why the change is not live.
    case doubted(String)

    package var doubt: String? { if case .doubted(let reason) = self { reason } else { nil } }

    /// Returns the last line of a command's output.
    ///
    /// - Parameter revision: nil if the command has not waited for a commit.
    package func summary(appliedAt revision: Int64?) -> String {
      let applied: String = revision.map { "applied as revision \($0)" } ?? "applied already"
      return switch self {
      case .live: "live: " + (revision == nil ? "the store has these values already" : applied)
      case .unconfirmed:
        "\(applied); the values are not confirmed, since this user can't read or compare the keys"
      case .doubted(let reason): "not live: " + reason
      }
    }
  }

  /// The most keys that are read one by one, which needs no permission for the rest of the source.
  private static let separateReads: Int = 32

  private let keys: [ConfigPath]
  private let wanted: KeySpace
  private let status: SourceStatus
  /// True if a secret that can't be compared counts as live. That takes a commit whose record vouches for the secret.
  var trustsSecrets: Bool = false

  /// - Parameter keys: published or deleted keys, fields of documents, or prefixes of whole maps and lists.
  package init(of keys: [ConfigPath], in wanted: KeySpace, for status: SourceStatus) {
    self.keys = keys.filter { status.headRecord?.delegated.contains($0) != true }
    self.wanted = wanted
    self.status = status
  }

  /// Checks the named keys of an edit or, if the source publishes none of them, the keys that change with them.
  package init(of edit: KeyEdit, for status: SourceStatus) {
    let named: [ConfigPath] = edit.keys.filter(status.publishes)
    self.init(
      of: named.isEmpty ? edit.changedFields.filter(status.publishes) : named,
      in: edit.after.keySpace ?? .empty, for: status)
  }

  /// Reads the keys as of a revision or, if that is nil or compacted, as they are now.
  ///
  /// - Parameter read: returns the stored items under a prefix as of a revision; 0 is the latest.
  package func run(at revision: Int64?, reading read: ([UInt8], Int64) async throws -> [StoredItem])
    async throws
    -> Result
  {
    do {
      return try await run { try await read($0, revision ?? 0) }
    } catch let failure as StoreFailure where failure.cause == .compacted {
      return try await run { try await read($0, 0) }
    }
  }

  /// - Parameter read: returns the stored items under a prefix.
  func run(reading read: ([UInt8]) async throws -> [StoredItem]) async throws -> Result {
    let holders = Set(keys.map { wanted.holder(of: $0) ?? $0 })
    let prefixes: [String] =
      holders.count <= Self.separateReads
      ? holders.sorted().map(\.text) : [status.headRecord?.path.inside ?? "/"]
    var stored: [ConfigPath: StoredItem] = [:]
    do {
      for prefix in prefixes {
        for item in try await read(Array(prefix.utf8)) {
          stored[ConfigPath(key: String(decoding: item.key, as: UTF8.self))] = item
        }
      }
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      return .unconfirmed
    }
    let parents = Set(stored.keys.flatMap { sequence(first: $0, next: \.parent).dropFirst() })
    let results: [Bool?] = keys.map { matches($0, in: stored, below: parents) }
    let differing: [String] = zip(keys, results).filter { $1 == false }.map(\.0.text)
    guard !differing.isEmpty else {
      return results.contains(nil) && !trustsSecrets ? .unconfirmed : .live
    }
    return .doubted("the store has other values for " + shortList(of: differing))
  }

  /// Returns nil if a secret hides the answer.
  ///
  /// - Parameter parents: the prefixes that have stored keys.
  private func matches(
    _ key: ConfigPath, in stored: [ConfigPath: StoredItem], below parents: Set<ConfigPath>
  ) -> Bool? {
    if let holder: ConfigPath = wanted.holder(of: key) {
      guard let item: StoredItem = stored[holder] else { return false }
      let whole: Bool? = item.compare(with: wanted[holder])
      guard holder != key, whole != true, let bytes: [UInt8] = item.plaintext?.exposed else {
        return whole
      }
      return wanted.agrees(on: key, withDocument: bytes) ?? whole
    }
    var inside: Set<ConfigPath> = []
    var rest = wanted.items.elements(from: key.appending(escaped: ""))
    while let inner: ConfigPath = rest.next()?.key, inner.isInside(key) { inside.insert(inner) }
    if parents.contains(key) {
      inside.formUnion(stored.keys.filter { $0.isInside(key) && status.publishes($0) })
    }
    let results: [Bool?] = inside.map { inner in
      stored[inner].map { $0.compare(with: wanted[inner]) } ?? false
    }
    if stored[key] != nil || results.contains(false) { return false }
    return results.contains(nil) ? nil : true
  }
}

extension StoredItem {
  /// Returns true if the item has a compiled value; nil if a secret hides the answer.
  func compare(with item: KeySpace.Item?) -> Bool? {
    guard let item else { return false }
    if item.secret == nil, holds(item.value) { return true }
    let isHidden: Bool =
      plaintext == nil || secrecy == .plain && value.elementsEqual(Plaintext.redacted.utf8)
    return item.secret != nil || isHidden ? nil : false
  }
}
