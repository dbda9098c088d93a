import ConfigModel
import ConfigSyncClient
import Daemon
import Records

extension ConfigClient {
  /// Returns a reader of the records of all sources. Corrupt records are reported and skipped.
  func records(_ consistency: ClientConsistency = .linearizable) -> RecordReader {
    RecordReader(EtcdRecordStore(self, reading: consistency)) { key in
      printError("configsync: the record '\(printableLine(key))' can't be read")
    }
  }

  /// Returns the users who have made the changes that no commit explains, by revision and key.
  func users(
    behind versions: [(key: [UInt8], revision: Int64)], _ commits: [Int64: AppliedCommit]
  ) async throws -> [Int64: [[UInt8]: String]] {
    let unexplained = versions.filter { commits[$0.revision] == nil }
    guard !unexplained.isEmpty else { return [:] }
    var users: [Int64: [[UInt8]: String]] = [:]
    for (version, user) in zip(unexplained, try await authors(of: unexplained)) {
      users[version.revision, default: [:]][version.key] = user
    }
    return users
  }

  /// Returns what the program's records say of a revision; nil if a client has made it by hand, or if
  /// the records can't be read.
  func event(at revision: Int64) async -> RecordedEvent? {
    let sources = ClientRange.prefix(Array(ReservedKeys.sources.utf8))
    guard let records = try? await range(sources, changedAt: revision).items else { return nil }
    return records.compactMap { try? StoredRecord($0).decoded() }.compactMap(RecordedEvent.init)
      .first
  }

  /// Returns the revision that `name` stands for: a number, or the id of an applied commit.
  ///
  /// - Throws: `CommandFailure` if the number is below 1 or no single commit matches.
  func revision(named name: String) async throws -> Int64 {
    let number: Int64? = Int64(name)
    // An abbreviated id may consist only of digits.
    let found: [AppliedCommit] =
      number != nil && name.count < 7
      ? [] : try await records().commits(startingWith: name.lowercased())
    if let number, found.isEmpty {
      guard number > 0 else { throw CommandFailure(.unknown, "revisions start at 1") }
      return number
    }
    switch found.count {
    case 1: return found[0].revision
    case 0:
      switch name.count < 7 ? .pending : try await records().fate(ofCommit: name) {
      case .staged, .queued, .rolloutFailed:
        throw CommandFailure(
          .no,
          "commit '\(name)' has not passed its rollout, so it has no revision: see 'configsync rollout status'"
        )
      default: break
      }
      throw CommandFailure(
        .no,
        "the store has no record of commit '\(name)'. Its changes may have gone live with a later commit, as in a "
          + "first sync or after a restore: 'configsync blame' shows the revision of each key")
    default:
      throw CommandFailure(.unknown, "'\(name)' is ambiguous: it matches \(found.count) commits")
    }
  }
}
