import GRDB

/// A change of the leases, or of the keys attached to them.
enum LeaseEdit: Sendable {
  case insert(Lease)
  case remove(Int64)
  case write(LeaseCheckpoint)
  /// Moves a key from one lease to another. The id 0 means no lease.
  case move(Key, from: Int64, to: Int64)
}

/// The leases and their keys in memory, by which commands are decided. `LeaseTable` stores the same.
///
/// Only the thread that applies entries or installs a snapshot uses it.
final class LeaseBook: @unchecked Sendable {
  private struct Entry {
    var lease: Lease
    /// The keys of the lease, ascending.
    var keys: [Key] = []

    func position(of key: Key) -> Int { keys.partitioningIndex { $0 >= key } }
    func has(_ key: Key, at index: Int) -> Bool { index < keys.count && keys[index] == key }
  }

  private var entries: [Int64: Entry] = [:]

  func lease(_ id: Int64) -> Lease? { entries[id]?.lease }

  /// Returns all leases, ascending by id.
  func all() -> [Lease] { entries.values.map(\.lease).sorted { $0.id < $1.id } }

  /// Returns the keys of a lease, ascending.
  func keys(of lease: Int64) -> [Key] { entries[lease]?.keys ?? [] }

  /// Returns true if the lease has a key from `start` on and before `end`. If `end` is nil, there
  /// is no upper bound.
  func hasKey(of lease: Int64, from start: Key, to end: Key?) -> Bool {
    guard let keys = entries[lease]?.keys else { return false }
    let first = keys.partitioningIndex { $0 >= start }
    return first < keys.count && end.map { keys[first] < $0 } ?? true
  }

  /// Makes the changes of a command.
  func apply(_ edits: [LeaseEdit]) {
    // A lease that ends gives up all its keys, one by one. Without it there is nothing to move them from.
    for case .remove(let id) in edits { entries[id] = nil }
    for edit in edits { apply(edit) }
  }

  private func apply(_ edit: LeaseEdit) {
    switch edit {
    case .insert(let lease): entries[lease.id] = Entry(lease: lease)
    case .remove: break
    case .write(let checkpoint):
      // The lease may have ended or been granted again since.
      guard let lease = entries[checkpoint.id]?.lease, lease.grantedAt == checkpoint.grantedAt
      else { return }
      entries[checkpoint.id]?.lease.remaining = min(checkpoint.remaining, lease.ttl)
    case .move(let key, let former, let lease):
      if let index = entries[former]?.position(of: key),
        entries[former]?.has(key, at: index) == true
      {
        entries[former]?.keys.remove(at: index)
      }
      if let index = entries[lease]?.position(of: key) {
        entries[lease]?.keys.insert(key, at: index)
      }
    }
  }

  /// Replaces all leases by those of the database.
  func load(_ db: Database) throws {
    let table = LeaseTable(db: db)
    entries = [:]
    for lease in try table.all() {
      entries[lease.id] = Entry(lease: lease, keys: try table.keys(of: lease.id))
    }
  }
}
