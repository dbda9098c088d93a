import ConfigModel

/// The people who may change the keys below a prefix. An entry has addresses or accounts, never both.
struct Owners: Sendable {
  /// The prefix as written. It covers the key of this name, and all keys inside it.
  var prefix: ConfigPath
  var span: SourceSpan
  /// The authors who may make a change.
  var people: Set<MailAddress> = []
  /// The users and teams who may approve a pull request with a change.
  var accounts: Set<Account> = []
  /// True for an empty list: anyone may change the values, while the rules stay with the entries above.
  var isOpen: Bool = false

  /// An address can be faked, so it never stands in for a review.
  func mayBeReplaced(by other: Owners) -> Bool { accounts.isEmpty || !other.accounts.isEmpty }

  func hasMembers(of other: Owners?) -> Bool {
    people == other?.people && accounts == other?.accounts
  }
}

/// The owners of a repository, by folder. A segment `*` of a folder matches any one segment.
struct OwnerTable: Sendable {
  private static let wildcard: String = "*"

  private var byFolder: [ConfigPath: Owners] = [:]
  /// The folders of the entries and all their ancestors, which form a tree, each with its children.
  private var children: [ConfigPath: [ConfigPath]] = [:]
  private var patterns: [ConfigPath] = []
  /// The accounts of all entries, each with the place of its first entry.
  private(set) var places: [Account: SourceSpan] = [:]
  /// True if no entry names an owner.
  private(set) var isEmpty: Bool = true

  /// All entries, sorted by folder.
  var entries: [(folder: ConfigPath, owners: Owners)] {
    byFolder.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  /// The entries with owners that no other one contains: only that of `/`, if there is one.
  var outermost: [(folder: ConfigPath, owners: Owners)] {
    entries.filter { !$0.owners.isOpen && $0.folder.parent.flatMap(owners) == nil }
  }

  subscript(_ folder: ConfigPath) -> Owners? { byFolder[folder] }

  /// Adds the owners of a folder.
  ///
  /// - Returns: false if the folder has owners already, who then stay.
  @discardableResult
  mutating func add(_ owners: Owners, at folder: ConfigPath) -> Bool {
    guard byFolder[folder] == nil else { return false }
    byFolder[folder] = owners
    addNode(folder)
    if Self.isPattern(folder) { patterns.append(folder) }
    for account in owners.accounts where places[account] == nil { places[account] = owners.span }
    isEmpty = isEmpty && owners.isOpen
    return true
  }

  private mutating func addNode(_ folder: ConfigPath) {
    let missing = Array(sequence(first: folder, next: \.parent).prefix { children[$0] == nil })
    for node in missing.reversed() {
      children[node] = []
      if let parent = node.parent { children[parent, default: []].append(node) }
    }
  }

  /// Returns the same entries under other paths. If two get the same path, an open one is dropped.
  func indexed(by path: (ConfigPath) -> ConfigPath) -> OwnerTable {
    (entries.filter { !$0.owners.isOpen } + entries.filter(\.owners.isOpen))
      .reduce(into: OwnerTable()) { $0.add($1.owners, at: path($1.folder)) }
  }

  /// Returns the entry that governs the rules for a key, which is never an open one; nil if there is none.
  func owners(of key: ConfigPath) -> Owners? { matches(key).first { !$0.isOpen } }

  /// Returns true if an entry covers a key, and only open entries precede it there.
  func applies(_ entry: Owners, to key: ConfigPath) -> Bool {
    matches(key).first { $0.prefix == entry.prefix || !$0.isOpen }?.prefix == entry.prefix
  }

  /// Returns the entries that cover a key, by precedence: the longest first, and among equally long
  /// ones that with the first literal segment.
  ///
  /// - Complexity: O(*n*) in the segments of the key, times the patterns that match it.
  func matches(_ key: ConfigPath) -> [Owners] {
    var level: [ConfigPath] = [key.top]
    var found: [Owners] = level.compactMap { byFolder[$0] }
    for segment in key.segments(below: key.top) where !level.isEmpty {
      let names: [String] =
        patterns.isEmpty || segment == Self.wildcard ? [segment] : [segment, Self.wildcard]
      level = level.flatMap { names.map($0.appending(escaped:)) }.filter { children[$0] != nil }
      found = level.compactMap { byFolder[$0] } + found
    }
    return found
  }

  /// Returns one folder for each way in which the entries can divide the keys under a folder or a pattern, sorted.
  ///
  /// A `*` that remains stands for a name that no entry has. So whatever holds for the entries that
  /// match these folders holds for all keys, including those that don't exist yet.
  ///
  /// - Complexity: O(*n* log *n*) in the folders that overlap the scope.
  func parts(of scope: ConfigPath) -> [ConfigPath] {
    let (above, below) = nodes(overlapping: scope)
    let folders = (above + below).filter { byFolder[$0] != nil }
    return Set([scope] + folders.compactMap { Self.intersection(of: scope, and: $0) }).sorted()
  }

  /// Returns the cost of checking a change of one entry: the folders that overlap it, and the accounts that may review it.
  func comparisons(for scope: ConfigPath) -> Int {
    let (above, below) = nodes(overlapping: scope)
    return above.reduce(above.count + below.count) {
      $0 + ($1 == scope ? 0 : byFolder[$1]?.accounts.count ?? 0)
    }
  }

  /// Returns the folders that match a scope's first segments or all of them, and those inside the latter.
  private func nodes(overlapping scope: ConfigPath) -> (above: [ConfigPath], below: [ConfigPath]) {
    var level = [scope.top]
    var above = level
    for segment in scope.segments(below: scope.top) {
      level = level.flatMap { node in
        segment == Self.wildcard
          ? children[node] ?? []
          : [segment, Self.wildcard].map(node.appending(escaped:)).filter { children[$0] != nil }
      }
      above += level
    }
    var below = [ConfigPath]()
    while !level.isEmpty {
      level = level.flatMap { children[$0] ?? [] }
      below += level
    }
    return (above, below)
  }

  /// Returns each entry that could govern a key under a folder or a pattern.
  func governing(_ scope: ConfigPath) -> [Owners] {
    var seen: Set<ConfigPath> = []
    return parts(of: scope).compactMap(owners).filter { seen.insert($0.prefix).inserted }
  }

  static func isPattern(_ folder: ConfigPath) -> Bool {
    folder.segments(below: folder.top).contains(wildcard)
  }

  /// Returns true if the first folder has precedence, for a key that both match.
  static func precedes(_ first: ConfigPath, _ second: ConfigPath) -> Bool {
    let ranks: [[Int]] = [first, second].map { folder in
      folder.segments(below: folder.top).map { $0 == wildcard ? 1 : 0 }
    }
    return ranks[0].count == ranks[1].count
      ? ranks[0].lexicographicallyPrecedes(ranks[1]) : ranks[0].count > ranks[1].count
  }

  /// Returns the pattern of the keys that two patterns both cover; nil if there are none.
  static func intersection(of first: ConfigPath, and second: ConfigPath) -> ConfigPath? {
    guard first.top == second.top else { return nil }
    var left: ArraySlice<String> = first.segments(below: first.top)[...]
    var right: ArraySlice<String> = second.segments(below: second.top)[...]
    var result: ConfigPath = first.top
    while !left.isEmpty || !right.isEmpty {
      let pair: [String] = [left.popFirst(), right.popFirst()].compactMap(\.self)
      let names: [String] = pair.filter { $0 != wildcard }
      guard names.allSatisfy({ $0.utf8.elementsEqual(names[0].utf8) }) else { return nil }
      result = result.appending(escaped: names.first ?? wildcard)
    }
    return result
  }
}
