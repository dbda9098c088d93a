import ConfigModel

/// The merge of values files, as Helm 4 does it.
enum HelmValues {
  /// Merges the overrides with each other, and then with the chart's defaults. So a null removes a default
  /// only if no later file sets the name again.
  ///
  /// - Parameter layers: at least one map. If the first is from a `values.yaml`, it has the defaults.
  static func merge(_ layers: [ConfigValue], slips: inout [Diagnostic]) -> ConfigValue {
    var below: ConfigValue = layers[0]
    for layer in layers.dropFirst() {
      slips += OverrideSlips.find(in: layer, over: below)
      below = deeply(layer, over: below)
    }
    let defaults: ConfigValue = layers[0]
    guard ConfigPath.segments(of: defaults.span.file).last == "values.yaml",
      layers.count > 2 || layers.contains(where: hasNull)
    else { return below }
    var overrides: ConfigValue = layers.dropFirst().reduce(ConfigValue(.map([]), at: defaults.span))
    { deeply($1, over: $0) }
    overrides.content = .map(
      overrides.members.filter { !$0.value.isNull || defaults[$0.key]?.isNull != true })
    return coalesce(overrides, with: withoutNulls(defaults)) ?? overrides
  }

  private static func deeply(_ high: ConfigValue, over low: ConfigValue) -> ConfigValue {
    high.isMap && low.isMap ? high.overlaying(low, combine: deeply) : high
  }

  private static func coalesce(_ high: ConfigValue, with low: ConfigValue) -> ConfigValue? {
    guard !high.isNull else { return nil }
    return high.isMap && low.isMap ? high.overlaying(low, combine: coalesce) : high
  }

  private static func hasNull(_ value: ConfigValue) -> Bool {
    value.isNull || value.members.contains { hasNull($0.value) }
  }

  private static func withoutNulls(_ value: ConfigValue) -> ConfigValue {
    guard value.isMap, hasNull(value) else { return value }
    let members: [ConfigValue.Member] = value.members.filter { !$0.value.isNull }.map {
      ConfigValue.Member(key: $0.key, keySpan: $0.keySpan, value: withoutNulls($0.value))
    }
    return ConfigValue(.map(members), at: value.span)
  }
}
