/// Ascending keys, side by side in one buffer, which a search reads faster than an array of arrays.
struct KeyList: Sendable {
  private var bytes: [UInt8] = []
  /// The end of each key in `bytes`.
  private var ends: [UInt32] = []

  subscript(index: Int) -> [UInt8] { [UInt8](bytes[start(of: index)..<Int(ends[index])]) }

  private func start(of index: Int) -> Int { index == 0 ? 0 : Int(ends[index - 1]) }

  /// Returns the number of keys that are not after `key`.
  func count(upTo key: [UInt8]) -> Int {
    bytes.withUnsafeBytes { bytes in
      key.withUnsafeBytes { key in
        var (low, high) = (0, ends.count)
        while low < high {
          let middle = (low + high) / 2
          let range = start(of: middle)..<Int(ends[middle])
          let order = compare(UnsafeRawBufferPointer(rebasing: bytes[range]), key)
          if order <= 0 { low = middle + 1 } else { high = middle }
        }
        return low
      }
    }
  }

  mutating func append(_ key: [UInt8]) {
    bytes += key
    ends.append(UInt32(bytes.count))
  }

  mutating func append(contentsOf other: KeyList) {
    let start = UInt32(bytes.count)
    bytes += other.bytes
    ends += other.ends.map { $0 + start }
  }

  mutating func insert(_ key: [UInt8], at index: Int) {
    let start = start(of: index)
    bytes.insert(contentsOf: key, at: start)
    ends.insert(UInt32(start), at: index)
    for later in index..<ends.count { ends[later] += UInt32(key.count) }
  }

  mutating func remove(at index: Int) {
    let range = start(of: index)..<Int(ends[index])
    bytes.removeSubrange(range)
    ends.remove(at: index)
    for later in index..<ends.count { ends[later] -= UInt32(range.count) }
  }

  /// Removes the key at `index` and all later ones; returns that key and the later ones.
  mutating func split(at index: Int) -> (key: [UInt8], later: KeyList) {
    let key = self[index]
    let end = Int(ends[index])
    var later = KeyList()
    later.bytes = [UInt8](bytes[end...])
    later.ends = ends[(index + 1)...].map { $0 - UInt32(end) }
    bytes.removeSubrange((end - key.count)...)
    ends.removeSubrange(index...)
    return (key, later)
  }
}
