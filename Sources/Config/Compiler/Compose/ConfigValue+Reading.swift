package import ConfigModel

extension ConfigValue {
  /// The members of a map; none for any other value.
  package var members: [Member] { if case .map(let members) = content { members } else { [] } }

  /// The items of a list, or else the value itself.
  package var asList: [ConfigValue] {
    if case .sequence(let items) = content { items } else { [self] }
  }

  /// The text of a string, a number or a boolean.
  package var scalarText: String? {
    switch content {
    case .string(let text), .number(let text): text
    case .boolean(let flag): String(flag)
    case .null, .secret, .sequence, .map: nil
    }
  }

  /// True for the null of a YAML key that has nothing after its colon.
  var isImplicitNull: Bool {
    isNull && span.start == span.end && !JsonnetStage.isJsonnet(span.file)
  }

  var membersByName: [ExactText: Member] {
    Dictionary(members.map { (ExactText($0.key), $0) }) { $1 }
  }

  /// Returns a map with the members of both maps, in the order of `low`.
  ///
  /// - Parameter combine: gets the higher and the lower value of a name that both have, and returns nil to remove it.
  func overlaying(_ low: ConfigValue, combine: (ConfigValue, ConfigValue) -> ConfigValue?)
    -> ConfigValue
  {
    var table = MemberTable(low.members)
    var removed = RangeSet<Int>()
    for higher in members {
      guard let position: Int = table.position(of: higher.key) else {
        table.append(higher)
        continue
      }
      if let value: ConfigValue = combine(higher.value, table[position].value) {
        table[position] = Member(key: higher.key, keySpan: higher.keySpan, value: value)
      } else {
        removed.insert(position, within: table.members)
      }
    }
    return ConfigValue(
      .map(removed.isEmpty ? table.members : Array(table.members.removingSubranges(removed))),
      at: span)
  }
}
