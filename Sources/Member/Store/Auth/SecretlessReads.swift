// A read permission on `.nosecrets:` followed by a range lets a role read that range with its
// encrypted values masked. Commands are never checked against it, and to etcd
// it is a permission on keys that don't exist. So a route that does not mask values refuses the role.

extension Permission {
  static let secretlessPrefix: [UInt8] = Array(".nosecrets:".utf8)

  /// The range that this permission opens without its secrets; nil for an ordinary permission.
  var secretlessRange: KeyRange? {
    func stripped(_ key: Key) -> Key? {
      guard key.bytes.starts(with: Permission.secretlessPrefix) else { return nil }
      return Key(Array(key.bytes.dropFirst(Permission.secretlessPrefix.count)))
    }
    guard kind.reads, let start = stripped(range.start) else { return nil }
    switch range {
    case .single: return .single(start)
    case .between(_, let end): return stripped(end).map { .between(start, $0) }
    case .from: return nil
    }
  }
}

extension Rights {
  /// The permissions of a reader who gets encrypted values masked; nil if they are no wider than these.
  package var secretless: Rights? {
    guard case .some(var grants) = self, let visible = grants.visible else { return nil }
    grants.readable = visible
    return .some(grants)
  }

  /// Returns true if these permissions refuse an operation, and allow it with encrypted values masked.
  package func allowsOnlyMasked(_ operation: Operation) -> Bool {
    guard let secretless, (try? check(operation)) == nil else { return false }
    return revealsNoSecret(operation) && (try? secretless.check(operation)) != nil
  }

  /// Returns true if an operation only reads, and compares no value that the caller may not read.
  private func revealsNoSecret(_ operation: Operation) -> Bool {
    switch operation {
    case .range: return true
    case .put, .delete: return false
    case .transaction(let transaction):
      let areComparesSafe: Bool = transaction.compares.allSatisfy { compare in
        switch compare.target {
        case .value, .digest: (try? checkRead(compare.range)) != nil
        case .version, .create, .mod, .lease: true
        }
      }
      return areComparesSafe
        && (transaction.success + transaction.failure).allSatisfy(revealsNoSecret)
    }
  }
}
