import ConfigModel

/// The members of a map that is being built, in order, with a lookup by the bytes of their keys.
struct MemberTable {
  /// The number of members up to which a linear search is faster than hashing.
  private static let linearLimit: Int = 16

  private(set) var members: [ConfigValue.Member]
  /// The positions of the first members. It catches up when a lookup needs it.
  private var positions: [ExactText: Int] = [:]
  private var indexedCount: Int = 0

  init(_ members: [ConfigValue.Member] = []) { self.members = members }

  subscript(position: Int) -> ConfigValue.Member {
    get { members[position] }
    set { members[position] = newValue }
  }

  mutating func position(of key: String) -> Int? {
    guard members.count > Self.linearLimit else {
      return members.indices.first {
        members[$0].key.utf8.count == key.utf8.count && ExactText(members[$0].key) == ExactText(key)
      }
    }
    for index in indexedCount..<members.count { positions[ExactText(members[index].key)] = index }
    indexedCount = members.count
    return positions[ExactText(key)]
  }

  /// Adds or replaces a member, and returns its position.
  mutating func update(_ member: ConfigValue.Member) -> Int {
    guard let known: Int = position(of: member.key) else {
      append(member)
      return members.count - 1
    }
    members[known] = member
    return known
  }

  /// - Precondition: the key is new.
  mutating func append(_ member: ConfigValue.Member) { members.append(member) }
}
