/// Generator of nonzero numbers that are determined by a seed: SplitMix64 (Steele, Lea, Flood
/// 2014).
package struct SeededNames: RandomNumberGenerator, Sendable {
  private(set) var state: UInt64

  package init(state: UInt64) { self.state = state }

  package mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    var mixed = state
    mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
    mixed ^= mixed >> 31
    return max(1, mixed)
  }
}
