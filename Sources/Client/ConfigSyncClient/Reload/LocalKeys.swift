import RecordModel

/// A version of the keys for a consumer that runs without a cluster.
package struct LocalKeys: Sendable {
  /// Waits for the first version after a revision, which is 0 at the start.
  package typealias Feed =
    @Sendable (_ after: Int64, _ scopes: [(folder: String, key: String?)]) async throws -> LocalKeys

  package let revision: Int64
  package var values: [(key: [UInt8], entry: ConfigKeys.Entry)] = []
  /// The type marks, as a store would have them.
  package var marks: [(key: [UInt8], value: [UInt8])] = []
  /// The keys that were left out, because their secrets can't be opened here.
  package var omitted: [[UInt8]] = []

  package init(revision: Int64) { self.revision = revision }

  /// Returns what `PrefixReader` would read from a store with these keys.
  func reading(for settings: ConsumerSettings) -> PrefixReader.Reading {
    let all: [ConfigKeys] = settings.scopes.map { folder, ownKey in
      var keys = ConfigKeys(prefix: folder, revision: revision)
      for (key, entry) in values {
        if key.starts(with: folder.utf8), let name: ExactText = keys.name(of: key) {
          keys.entries[name] = entry
          if settings.isSecret(name: "\(name)", below: folder) {
            keys.entries[name]?.isSecret = true
          }
        } else if let ownKey, key.elementsEqual(ownKey.utf8) {
          keys.own = entry
          keys.own?.mark = marks.first { $0.key == TypeMark.key(for: key) }.flatMap {
            TypeMark(stored: $0.value)
          }
          if settings.isSecret(name: ownKey, below: "") { keys.own?.isSecret = true }
        }
      }
      keys.set(storedMarks: marks.filter { $0.key.starts(with: TypeMark.key(for: folder).utf8) })
      for key in omitted {
        if key.starts(with: folder.utf8), let name: ExactText = keys.name(of: key) {
          keys.omitted.insert(name)
        } else if ownKey?.utf8.elementsEqual(key) == true {
          keys.omitted.insert(ExactText(""))
        }
      }
      return keys
    }
    var first: ConfigKeys = all[0]
    first.others = Array(all.dropFirst())
    return PrefixReader.Reading(keys: first)
  }
}
