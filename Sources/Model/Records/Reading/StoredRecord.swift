package import RecordModel

/// A key below `ReservedKeys.sources`, with a value that is not decoded yet.
package struct StoredRecord: Hashable, Sendable {
  package let key: [UInt8]
  /// The parts of the key; nil if it is not the key of a record.
  package let name: RecordKey?
  package var value: [UInt8]
  package let createRevision: Int64
  package let modRevision: Int64

  package init(key: [UInt8], value: [UInt8], createRevision: Int64, modRevision: Int64) {
    self.key = key
    self.value = value
    self.createRevision = createRevision
    self.modRevision = modRevision
    name = RecordKey(key)
  }

  /// Decodes the value as the type that belongs to its key.
  package func decoded() throws(CorruptRecord) -> SourceRecord {
    guard let name, let content = try? content(of: name) else {
      throw CorruptRecord(key: String(decoding: key, as: UTF8.self))
    }
    return SourceRecord(
      source: name.source, createRevision: createRevision, revision: modRevision, content: content)
  }

  /// The revisions at which the commit of this record was applied.
  ///
  /// The value is only decoded if the commit was applied more than once. If it is corrupt, the first and
  /// the last revision are still known.
  package var appliedRevisions: [Int64] {
    guard name?.kind == .commits, createRevision != modRevision else { return [modRevision] }
    return (try? decoded())?.revisions ?? [createRevision, modRevision]
  }

  private func content(of name: RecordKey) throws -> SourceRecord.Content? {
    switch name.kind {
    case .head: return CommitID(String(decoding: value, as: UTF8.self)).map { .head($0) }
    case .lease: return .lease(holder: String(decoding: value, as: UTF8.self))
    case .ring: return .ring
    case .reconciler:
      // Even a corrupt record shows that the source had a reconciler.
      let found: RegistrationRecord? = try? ReservedKeys.decode(from: value)
      return .registration(found ?? RegistrationRecord(instance: "unknown"))
    case .reconcilers: return .presence(try ReservedKeys.decode(from: value))
    case .access: return .access(try ReservedKeys.decode(from: value))
    case .state: return .state(try ReservedKeys.decode(from: value))
    case .suspension: return .suspension(try ReservedKeys.decode(from: value))
    case .commits: return .commit(try ReservedKeys.decode(from: value))
    case .refused: return .refusal(try ReservedKeys.decode(from: value))
    case .corrections: return .correction(try ReservedKeys.decode(from: value))
    case .rejected:
      guard let commit = CommitID(name.item) else { return nil }
      return .rejection(of: commit, try ReservedKeys.decode(from: value))
    }
  }
}

/// The error for a record that can't be decoded.
package struct CorruptRecord: Error, Hashable {
  package var key: String
}

/// A decoded record of a source.
package struct SourceRecord: Sendable {
  package indirect enum Content: Sendable {
    case head(CommitID)
    case lease(holder: String)
    case ring
    case registration(RegistrationRecord)
    case presence(PresenceRecord)
    case access(AccessPolicy)
    case state(StateRecord)
    case suspension(SuspensionRecord)
    case commit(CommitRecord)
    case refusal(RefusalRecord)
    case rejection(of: CommitID, RejectionRecord)
    case correction(CorrectionRecord)
  }

  package var source: String
  package var createRevision: Int64
  /// The revision of the last write.
  package var revision: Int64
  package var content: Content

  /// The revisions that the record explains, ascending. Only a commit that was applied again has several.
  package var revisions: [Int64] {
    guard case .commit(let record) = content else { return [revision] }
    return Set([createRevision, revision] + (record.earlier ?? [])).sorted()
  }

  /// The recorded changes of users and roles; nil if there are none.
  package var accessChanges: [AccessDifference]? {
    switch content {
    case .commit(let record): record.access
    case .correction(let record): record.access
    default: nil
    }
  }
}
