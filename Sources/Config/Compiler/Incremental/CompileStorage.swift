/// A store for the parsed content of files, which outlives the process.
///
/// A key names everything that its value was made from. The compiler trusts a value without
/// checking it against the file. So an implementation returns only complete values that the same
/// build of the program, with the same libraries, has stored.
public protocol CompileStorage: Sendable {
  /// Returns the value for a key, or nil if there is none or it is damaged.
  func value(for key: [UInt8]) -> [UInt8]?

  /// Stores a value. An implementation may write it later, or not at all.
  func store(_ value: [UInt8], for key: [UInt8])

  /// Writes all values that still wait to be written.
  func flush()
}
