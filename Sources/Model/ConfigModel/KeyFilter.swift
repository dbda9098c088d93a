/// A set of key prefixes, in which `*` matches one segment. Without entries, it matches every key.
package struct KeyFilter: Hashable, Sendable {
  package struct InvalidEntry: Error, Hashable, CustomStringConvertible {
    package let description: String
  }

  package static let all: KeyFilter = .init(stored: nil)
  /// The most entries. More are an error.
  package static let entryLimit: Int = 100

  private static let slash: UInt8 = .init(ascii: "/")
  private static let star: UInt8 = .init(ascii: "*")

  /// Sorted, each with a final slash.
  package let entries: [String]

  /// Creates the filter of a record, whose entries were validated before.
  package init(stored: [String]?) {
    entries = Set((stored ?? []).map { ExactText($0) }).sorted().map(\.description)
  }

  /// Validates entries as users write them. The final slash is optional, and `/` matches every key.
  package init(_ texts: [String]) throws(InvalidEntry) {
    guard texts.count <= Self.entryLimit else {
      throw InvalidEntry(description: "there can be at most \(Self.entryLimit) prefixes")
    }
    let entries: [String] = texts.map { $0.utf8.last == Self.slash ? $0 : $0 + "/" }
    for (text, entry) in zip(texts, entries) where text != "/" {
      let path: ConfigPath = ConfigPath(key: entry).folder
      let isValid: Bool = path.segments(below: path.top).allSatisfy {
        $0 == "*" || !$0.isEmpty && !$0.contains(byte: Self.star)
      }
      guard isValid, !text.isEmpty, !path.isReserved else {
        throw InvalidEntry(
          description:
            "'\(oneLine(text))' is not a key prefix, such as /staging/ or /*/staging/: '*' matches one whole segment"
        )
      }
    }
    guard Set(entries.map { $0.utf8.first == Self.slash }).count <= 1 else {
      throw InvalidEntry(description: "either all prefixes or none must begin with '/'")
    }
    self.init(stored: entries.contains("/") ? nil : entries)
  }

  /// Validates the list of a settings file.
  package init(list value: ConfigValue) throws(InvalidEntry) {
    var texts: [String] = []
    if case .sequence(let items) = value.content {
      for case .string(let text) in items.map(\.content) { texts.append(text) }
      if !texts.isEmpty, texts.count == items.count {
        try self.init(texts)
        return
      }
    }
    throw InvalidEntry(description: "expected a list of key prefixes, such as [/staging/]")
  }

  package var isAll: Bool { entries.isEmpty }

  /// The form in records, which leave out an empty list.
  package var stored: [String]? { isAll ? nil : entries }

  /// Returns true if a key, or a prefix with its final slash, is under one of the entries.
  package func contains(key: some Collection<UInt8>) -> Bool {
    isAll || entries.contains { Self.compare(key, with: $0) == .inside }
  }

  package func contains(_ key: ConfigPath) -> Bool { isAll || contains(key: key.text.utf8) }

  /// Returns true if a key under a prefix can match.
  package func overlaps(prefix: String) -> Bool {
    isAll || entries.contains { Self.compare(prefix.utf8, with: $0) != .outside }
  }

  /// Returns the prefix of a source: the leading segments that all entries have in common.
  ///
  /// - Parameter declared: the prefix in configsync.yaml, which counts if it is narrower.
  package func prefix(within declared: ConfigPath) -> ConfigPath {
    let starts: [ConfigPath] = entries.map(Self.fixedStart)
    guard var common: ConfigPath = starts.first else { return declared }
    while let parent: ConfigPath = common.parent,
      !starts.allSatisfy({ $0 == common || $0.isInside(common) })
    {
      common = parent
    }
    return declared.isInside(common) ? declared : common
  }

  /// Returns the entries that match none of the keys.
  ///
  /// - Complexity: O(log *n*) for an entry without `*`; otherwise O(*n*) in the keys before its first match.
  package func unmatchedEntries(in keys: KeySpace) -> [String] {
    entries.filter { entry in
      let start: ConfigPath = Self.fixedStart(of: entry)
      var items = keys.items.elements(from: start.appending(escaped: ""))
      while let key: ConfigPath = items.next()?.key, key.isInside(start) {
        if Self.compare(key.text.utf8, with: entry) == .inside { return false }
      }
      return true
    }
  }

  /// Returns the widest prefix of a key under which nothing can match, or else the key itself.
  ///
  /// - Precondition: the key doesn't match.
  package func excludedPrefix(of key: ConfigPath) -> String {
    sequence(first: key, next: \.parent).dropFirst().map(\.inside).last { !overlaps(prefix: $0) }
      ?? key.text
  }

  private enum Relation {
    case inside
    /// The key ends before the entry does.
    case above
    case outside
  }

  private static func compare(_ key: some Collection<UInt8>, with entry: String) -> Relation {
    var rest = key[...]
    for byte in entry.utf8 {
      guard let next: UInt8 = rest.first else { return .above }
      if byte == star {
        guard next != slash else { return .outside }
        rest = rest.drop { $0 != slash }
      } else {
        guard next == byte else { return .outside }
        rest = rest.dropFirst()
      }
    }
    return .inside
  }

  /// Returns the segments of an entry before its first `*`.
  private static func fixedStart(of entry: String) -> ConfigPath {
    ConfigPath(key: String(decoding: entry.utf8.prefix { $0 != star }, as: UTF8.self)).folder
  }
}
