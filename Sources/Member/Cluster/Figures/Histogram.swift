/// Durations counted in buckets for Prometheus; each bound is twice the one before.
package struct Histogram: Sendable {
  /// Bounds from 1 ms to 8.192 s, which etcd uses for operations that wait for a disk.
  package static let diskBounds = (0..<14).map { 0.001 * Double(1 << $0) }
  /// Bounds from 0.1 ms to 3.2768 s, which etcd uses for operations that wait for the network.
  package static let networkBounds = (0..<16).map { 0.0001 * Double(1 << $0) }

  /// Upper bounds of the buckets in seconds.
  package let bounds: [Double]
  /// Observations in each bucket; the last element counts those above the last bound.
  package private(set) var counts: [Int]
  /// Sum of all observations.
  package private(set) var seconds = 0.0

  package init(bounds: [Double] = diskBounds) {
    self.bounds = bounds
    counts = [Int](repeating: 0, count: bounds.count + 1)
  }

  package mutating func observe(_ duration: Duration) {
    let (whole, attoseconds) = duration.components
    let value = Double(whole) + Double(attoseconds) * 1e-18
    counts[bounds.firstIndex { value <= $0 } ?? bounds.count] += 1
    seconds += value
  }
}
