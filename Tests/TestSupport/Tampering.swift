/// Returns changed copies of `bytes`. For each byte there is one where it is flipped, removed, swapped with its
/// neighbour, or the end; and one where it, or all from it on, is that of a `former` value.
public func tampered(_ bytes: [UInt8], former: [UInt8] = []) -> [[UInt8]] {
  bytes.indices.flatMap { index -> [[UInt8]] in
    var (flipped, removed, swapped, rolledBack) = (bytes, bytes, bytes, bytes)
    flipped[index] ^= 1
    removed.remove(at: index)
    swapped.swapAt(index, (index + 1) % bytes.count)
    if former.indices.contains(index) { rolledBack[index] = former[index] }
    let start = Array(bytes[..<index])
    return [flipped, removed, swapped, rolledBack, start, start + former.dropFirst(index)]
  }.filter { $0 != bytes && $0 != former }
}
