// A file of bbolt, version 2: pages of one size. Integers are little-endian.
//
//   page:     id: 8 | kind: 2 | count: 2 | further pages that it fills: 4 | elements | keys and values
//   branch element:   distance to its key: 4 | key size: 4 | child page: 8
//   leaf element:     1 for a bucket: 4 | distance to its key: 4 | key size: 4 | value size: 4
//   value of a bucket: root page: 8 | sequence: 8 | if the root is 0, the bucket's only page
//   meta:     magic: 4 | version: 4 | page size: 4 | flags: 4 | root bucket: 16 | page of the free list: 8
//             | number of pages: 8 | transaction: 8 | FNV-1a of all that: 8
//
// Pages 0 and 1 have a meta each. The valid one with the later transaction counts.

enum BoltLayout {
  enum PageKind: UInt16 {
    case branch = 1
    case leaf = 2
    case meta = 4
    case freeList = 16
  }

  static let magic: UInt32 = 0xED0C_DAED
  static let version: UInt32 = 2
  static let headerBytes = 16
  static let elementBytes = 16
  static let bucketBytes = 16
  /// Bytes of a meta before its checksum.
  static let metaBytes = 56
  /// Limit of a key. A writer refuses a longer one.
  static let keyBytes = 32_768
  /// Limit of the levels of a tree. A file with more counts as damaged.
  static let depth = 64

  static func checksum(_ bytes: some Sequence<UInt8>) -> UInt64 {
    bytes.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
  }
}

/// The reason why a backup can't be read or written in etcd's format.
package struct BackupError: Error, CustomStringConvertible {
  package let description: String
  init(_ description: String) { self.description = description }
}
