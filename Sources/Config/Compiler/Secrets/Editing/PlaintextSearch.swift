import ConfigModel

/// A trie that finds many secrets in one pass over a file.
struct PlaintextSearch {
  /// The next node, by a node's number times 256 plus a byte. The root is node 0.
  private var edges: [Int: Int] = [:]
  /// The nodes at which a secret ends.
  private var ends: Set<Int> = []
  private var isFirstByte: [Bool] = Array(repeating: false, count: 256)

  init(for secrets: some Sequence<Plaintext>) {
    for secret in secrets {
      guard let first = secret.exposed.first else { continue }
      isFirstByte[Int(first)] = true
      var node: Int = 0
      for byte in secret.exposed {
        let edge: Int = node << 8 | Int(byte)
        node = edges[edge] ?? edges.count + 1
        edges[edge] = node
      }
      ends.insert(node)
    }
  }

  /// Returns the first occurrence of each secret that the bytes contain, by a number that identifies the secret.
  func firstOffsets(in bytes: [UInt8]) -> [Int: Int] {
    var found: [Int: Int] = [:]
    for start in bytes.indices where isFirstByte[Int(bytes[start])] {
      var node: Int = 0
      var offset: Int = start
      while offset < bytes.count, let next = edges[node << 8 | Int(bytes[offset])] {
        node = next
        offset += 1
        if ends.contains(node), found[node] == nil { found[node] = start }
      }
    }
    return found
  }
}
