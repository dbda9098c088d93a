package import RecordModel

extension AuditEntry {
  /// Returns the change of a key's type that the values don't show; nil if the entry's record lists none.
  package func typeChange(of key: [UInt8]) -> TypeChange? {
    // The record of a commit that was applied again describes only its last application.
    isReapplied ? nil : applied?.changes?.types?[String(decoding: key, as: UTF8.self)]
  }
}
