import ConfigSyncClient
import RecordModel

/// A revision's change to a sink's keys.
struct SinkChange: Sendable {
  var before: ConfigKeys
  var after: ConfigKeys
  /// The keys that it rolls back or refreshes. A fallback must not undo those.
  var finalKeys: Set<[UInt8]> = []

  var changedKeys: Set<[UInt8]> {
    let old: [[UInt8]: [UInt8]] = before.valuesByKey
    let new: [[UInt8]: [UInt8]] = after.valuesByKey
    return Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
  }

  /// Returns the changes between states, for a sink that may not read the audit trail. Both are oldest first.
  ///
  /// A change is final if it changes only secrets, or only gives keys earlier values without undoing such a change.
  static func guessed(from states: [ConfigKeys]) -> [SinkChange] {
    let values: [[[UInt8]: [UInt8]]] = states.map(\.valuesByKey)
    var changes: [SinkChange] = []
    for index in states.indices.dropFirst() {
      var change = SinkChange(before: states[index - 1], after: states[index])
      let isReapplied: Bool =
        changes.last?.finalKeys.isEmpty == false && values[index] == values[index - 2]
      let isReturn: Bool = change.changedKeys.allSatisfy { key in
        values[..<index].contains { !$0.isEmpty && $0[key] == values[index][key] }
      }
      if change.keepsPlainValues || isReturn && !isReapplied {
        change.finalKeys = change.changedKeys
      }
      changes.append(change)
    }
    return changes
  }

  /// Makes the final part of the change in other keys, wherever they have the value that it replaced.
  ///
  /// - Returns: true if that was the whole change.
  @discardableResult
  func replay(onto keys: inout ConfigKeys) -> Bool {
    let old: [[UInt8]: [UInt8]] = before.valuesByKey
    let own: [[UInt8]: [UInt8]] = keys.valuesByKey
    let taken: Set<[UInt8]> = finalKeys.filter { own[$0] == old[$0] }
    var layers: [ConfigKeys] = keys.all
    for (index, new) in after.all.enumerated() {
      for key in taken {
        if key.elementsEqual(new.ownKey.utf8) { layers[index].own = new.own }
        if key.starts(with: new.prefix.utf8), let name: ExactText = new.name(of: key) {
          layers[index].entries[name] = new.entries[name]
        }
      }
    }
    keys = layers[0]
    keys.others = Array(layers.dropFirst())
    return changedKeys.isSubset(of: taken)
  }

  private var keepsPlainValues: Bool {
    zip(before.all, after.all).allSatisfy { old, new in
      old.entries.filter { !$0.value.isSecret } == new.entries.filter { !$0.value.isSecret }
        && (old.own == new.own || new.own?.isSecret == true)
    }
  }
}
