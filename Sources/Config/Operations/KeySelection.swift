package import GitSource
package import RecordModel
package import StoreModel

/// The keys that a command's argument stands for.
package struct KeySelection: Hashable, Sendable {
  package let prefix: String
  /// The keys under the prefix that count; nil for all.
  private var keys: Set<[UInt8]>?

  package init(prefix: String) { self.prefix = prefix }

  /// Selects the keys that a file or directory defines; nil if there are none. If they fill a prefix, that is
  /// selected as a whole, so that keys which were removed from the file count, too.
  package init?(ofFile location: String, in repository: GitRepository, keys space: KeySpace) {
    guard let path: String = repository.pathInWorkingTree(of: location) else { return nil }
    let start: String = repository.directory.prefix
    let own: [[UInt8]] = space.items.filter {
      path.isEmpty || (start + $0.value.origin.file + "/").utf8.starts(with: (path + "/").utf8)
    }.map { Array($0.key.text.utf8) }
    guard let first: [UInt8] = own.first else { return nil }
    let folder: [UInt8] = own.reduce(first) { commonFolder($0, $1) }
    prefix = String(decoding: folder, as: UTF8.self)
    keys = space.items.count { $0.key.text.utf8.starts(with: folder) } == own.count ? nil : Set(own)
  }

  /// Returns the prefixes that an argument may mean, in order. A key need not begin with a slash, but most do.
  package static func prefixes(for argument: String) -> [KeySelection] {
    guard argument != "." else { return [] }
    return (argument.isEmpty || argument.hasPrefix("/") ? [argument] : [argument, "/" + argument])
      .map(
        KeySelection.init(prefix:))
  }

  package var spans: [KeySpan] {
    keys?.sorted { $0.lexicographicallyPrecedes($1) }.map { KeySpan(key: $0) } ?? [
      KeySpan(prefix: prefix.utf8)
    ]
  }

  package func contains(_ key: some Sequence<UInt8>) -> Bool {
    keys?.contains(Array(key)) ?? key.starts(with: prefix.utf8)
  }
}
