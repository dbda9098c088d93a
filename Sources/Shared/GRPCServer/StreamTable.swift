/// The open streams of a connection, in the order of their ids.
///
/// Each frame and header field looks up its stream, which is usually the newest or the oldest one. A
/// dictionary would spend most of that time hashing.
struct StreamTable {
  private var ids: [Int32] = []
  private(set) var all: [GRPCStream] = []

  var count: Int { ids.count }
  var isEmpty: Bool { ids.isEmpty }

  /// - Complexity: O(log *n*).
  subscript(id: Int32) -> GRPCStream? {
    let index: Int = index(of: id)
    return index < ids.count && ids[index] == id ? all[index] : nil
  }

  /// Adds a stream, unless it is open already.
  mutating func open(id: Int32) {
    let index: Int = index(of: id)
    guard index == ids.count || ids[index] != id else { return }
    ids.insert(id, at: index)
    all.insert(GRPCStream(id: id), at: index)
  }

  /// Removes a stream and returns it; nil if it is not open.
  ///
  /// - Complexity: O(*n*), which `GRPCLimits.concurrentStreams` bounds.
  mutating func remove(id: Int32) -> GRPCStream? {
    let index: Int = index(of: id)
    guard index < ids.count, ids[index] == id else { return nil }
    ids.remove(at: index)
    return all.remove(at: index)
  }

  /// Returns the position of the first id that is not below `id`.
  private func index(of id: Int32) -> Int {
    if ids.last == id { return ids.count - 1 }
    var low: Int = 0
    var high: Int = ids.count
    while low < high {
      let middle: Int = (low + high) / 2
      if ids[middle] < id {
        low = middle + 1
      } else {
        high = middle
      }
    }
    return low
  }
}
