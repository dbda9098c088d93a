package import ConfigModel

extension KeySpace {
  /// Returns the keys without the values that contain some secrets, and the names of those values. A document loses
  /// only the fields that have one.
  package func omitting(secrets isOmitted: (Secret) -> Bool) -> (
    keys: KeySpace, omitted: [ConfigPath]
  ) {
    var omitted: [ConfigPath] = []
    func pruned(_ value: ConfigValue, at key: ConfigPath) -> ConfigValue? {
      guard value.secrets.contains(where: { isOmitted($0.secret) }) else { return value }
      guard value.isMap else {
        omitted.append(key)
        return nil
      }
      let members: [ConfigValue.Member] = value.members.compactMap { member in
        pruned(member.value, at: key.appending(member.key)).map {
          ConfigValue.Member(key: member.key, keySpan: member.keySpan, value: $0)
        }
      }
      return ConfigValue(.map(members), at: value.span)
    }
    var changes: [(key: ConfigPath, value: Item?)] = []
    for (key, item) in items {
      guard let template: ConfigValue = item.secret?.value,
        case let rest = pruned(template, at: key), rest != template
      else { continue }
      var kept: Item = item
      kept.value = rest?.canonicalJSON(nulls: .kept) ?? []
      kept.secret = rest.flatMap { SecretTemplate($0) }
      changes.append((key, rest == nil ? nil : kept))
    }
    return (KeySpace(items: items.applying(changes)), omitted)
  }
}
