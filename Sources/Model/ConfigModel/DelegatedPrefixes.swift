/// The prefixes under a source's own that it leaves to other sources. It neither writes nor deletes
/// keys, type marks or candidates there.
package struct DelegatedPrefixes: Hashable, Sendable {
  /// Sorted, each with a final slash. None is inside another.
  package let all: [String]

  package init(_ stored: [String]? = nil) {
    all = (stored ?? []).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
  }

  /// The form in records, which leave out an empty list.
  package var stored: [String]? { all.isEmpty ? nil : all }

  package func contains(key: some Collection<UInt8>) -> Bool {
    all.contains { key.starts(with: $0.utf8) }
  }

  package func contains(_ key: ConfigPath) -> Bool { !all.isEmpty && contains(key: key.text.utf8) }

  /// Returns true if all keys under a prefix are delegated.
  package func covers(_ prefix: ConfigPath) -> Bool { contains(key: prefix.inside.utf8) }
}
