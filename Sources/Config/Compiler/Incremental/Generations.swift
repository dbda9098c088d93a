/// A cache that forgets entries which were not used lately.
///
/// New and used entries are young. When these reach `CompilerLimits.files` entries or
/// `CompilerLimits.rememberedBytes`, they all become old, and the entries that were old before are
/// dropped.
struct Generations<Key: Hashable & Sendable, Value: Sendable>: Sendable {
  private struct Entry {
    var value: Value
    var bytes: Int
  }

  private static var limit: Int { CompilerLimits.files }
  private static var byteLimit: Int { CompilerLimits.rememberedBytes }

  private var young: [Key: Entry] = [:]
  private var youngBytes = 0
  private var old: [Key: Entry] = [:]

  var count: Int { young.count + old.count }

  mutating func find(_ key: Key) -> Value? {
    if let known = young[key] { return known.value }
    guard let known = old.removeValue(forKey: key) else { return nil }
    insert(known.value, for: key, bytes: known.bytes)
    return known.value
  }

  /// - Parameter bytes: roughly the memory that the value takes.
  mutating func insert(_ value: Value, for key: Key, bytes: Int = 0) {
    old[key] = nil
    if young.count >= Self.limit || youngBytes >= Self.byteLimit {
      old = young
      (young, youngBytes) = ([:], 0)
    }
    let before = young.updateValue(Entry(value: value, bytes: bytes), forKey: key)
    youngBytes += bytes - (before?.bytes ?? 0)
  }

  mutating func removeAll(where isUnwanted: (Value) -> Bool) {
    young = young.filter { !isUnwanted($0.value.value) }
    youngBytes = young.values.reduce(0) { $0 + $1.bytes }
    old = old.filter { !isUnwanted($0.value.value) }
  }
}
