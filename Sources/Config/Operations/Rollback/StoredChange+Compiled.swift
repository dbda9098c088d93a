import Compiler
import RecordModel
import StoreModel

extension StoredChange {
  /// Returns the change that leads to a compiled value instead. Its secrets come from a stored version that has them.
  ///
  /// - Parameters:
  ///   - current: the compiled form of `old`.
  ///   - earlier: that of `new`.
  /// - Returns: nil if neither version has those secrets, or if they can't be kept apart from the rest.
  func leading(to wanted: KeySpace.Item?, from current: KeySpace.Item?, or earlier: KeySpace.Item?)
    -> StoredChange?
  {
    guard let goal: KeySpace.Item = wanted, !wanted.hasValue(of: earlier) else { return self }
    for (compiled, stored) in [(current, old), (earlier, new)]
    where compiled.ciphertexts == wanted.ciphertexts {
      guard let compiled, var item: StoredItem = stored else { continue }
      if goal.secret == nil {
        item.value = goal.value
      } else if let plaintext: [UInt8] = item.plaintext?.exposed,
        let value: [UInt8] = goal.plaintext(given: compiled, plaintext)
      {
        item.secrecy = .encrypted(Plaintext(value))
      } else {
        continue
      }
      var change: StoredChange = self
      change.new = item
      return change
    }
    return nil
  }
}

extension StoredItem? {
  var isSecret: Bool { self?.secrecy ?? .plain != .plain }
}
