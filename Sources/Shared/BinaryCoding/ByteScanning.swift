import CSearch

/// Scans for large inputs. The standard library's take one byte at a time.
extension UnsafeRawBufferPointer {
  /// Returns the first offset from `start` on that has the byte; nil if there is none.
  public func offset(of byte: UInt8, from start: Int = 0) -> Int? {
    guard let base: UnsafeRawPointer = baseAddress, start < count else { return nil }
    let found: Int = start + csearch_offset(base + start, count - start, byte)
    return found < count ? found : nil
  }

  /// Returns true if the bytes contain a sequence.
  public func contains(sequence sought: [UInt8]) -> Bool {
    guard let base: UnsafeRawPointer = baseAddress else { return sought.isEmpty }
    return csearch_contains(base, count, sought, sought.count)
  }

  /// The number of UTF-8 continuation bytes.
  public var continuationCount: Int {
    let wordBytes: Int = MemoryLayout<UInt64>.size
    let whole: Int = count - count % wordBytes
    var found: Int = self[whole...].count { $0 & 0xc0 == 0x80 }
    for offset in stride(from: 0, to: whole, by: wordBytes) {
      let word: UInt64 = loadUnaligned(fromByteOffset: offset, as: UInt64.self)
      let marks: UInt64 = word & ~(word << 1) & 0x8080_8080_8080_8080
      if marks != 0 { found += marks.nonzeroBitCount }
    }
    return found
  }
}
