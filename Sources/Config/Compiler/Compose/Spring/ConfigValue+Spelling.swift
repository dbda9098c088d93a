import ConfigModel
import JSONSchema

extension ConfigValue {
  /// Returns a Spring document with its names spelled as a schema declares them, so that no spelling
  /// escapes a rule.
  func spelled(like outline: @autoclosure () -> SchemaOutline) -> ConfigValue {
    switch content {
    case .sequence(let items):
      let inner: SchemaOutline = outline().items
      return ConfigValue(.sequence(items.map { $0.spelled(like: inner) }), at: span)
    case .map(let members):
      let outline: SchemaOutline = outline()
      let exact = Set(outline.names.map { ExactText($0) })
      lazy var declared: [ExactText: [String]] = Dictionary(
        grouping: outline.names, by: PropertyName.identity)
      let spelled: [Member] = members.map { member in
        let name: String =
          exact.contains(ExactText(member.key))
          ? member.key : declared[PropertyName.identity(of: member.key)]?.first ?? member.key
        return Member(
          key: name, keySpan: member.keySpan,
          value: member.value.spelled(like: outline.member(named: name)))
      }
      return ConfigValue(.map(Self.joiningMaps(in: spelled)), at: span)
    default: return self
    }
  }

  /// Joins maps that now have one name. Other values stay side by side, so that each is checked.
  private static func joiningMaps(in members: [Member]) -> [Member] {
    var maps = MemberTable()
    for member in members where member.value.isMap {
      if let known: Int = maps.position(of: member.key) {
        maps[known].value.content = .map(
          joiningMaps(in: maps[known].value.members + member.value.members))
      } else {
        maps.append(member)
      }
    }
    return members.filter { !$0.value.isMap } + maps.members
  }
}
