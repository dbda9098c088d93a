import ConfigModel

/// Hiera's default lookup: the highest layer that has a top-level name gives its whole value.
enum HieraData {
  private static let options: String = "lookup_options"

  static func merge(_ layers: [ConfigValue], slips: inout [Diagnostic]) -> ConfigValue {
    var merged: ConfigValue = layers[0]
    for layer in layers.dropFirst() {
      slips += OverrideSlips.find(in: layer, over: merged, depth: 1)
      merged = layer.overlaying(merged) { high, _ in high }
    }
    return ConfigValue(.map(merged.members.filter { $0.key != options }), at: merged.span)
  }

  /// Returns a warning for each feature of Hiera that a file uses, and that is not applied.
  static func unsupportedFeatures(in file: ConfigValue, readAs reading: FileReading) -> [Diagnostic]
  {
    var found: [Diagnostic] = file.members.filter { $0.key == options }.map { member in
      Diagnostic(
        .composeUnsupported, .warning, at: member.keySpan,
        "Hiera's lookup_options are not applied: each name gets the first value found",
        hint: "write the whole value in the highest layer that sets it")
    }
    guard !reading.keepsInterpolation else { return found }
    found += interpolations(in: file).prefix(CompilerLimits.mistakesPerFile).map { place, text in
      Diagnostic(
        .composeUnsupported, .warning, at: place,
        "Hiera's interpolation is not applied: '%{...}' is published as written",
        hint:
          "write the value, or a reference such as ${./name}; to keep all such text, set 'interpolation: literal' in the entry of compose"
      ).asMistake(text.split(separator: "%").dropFirst().map { $0.prefix { $0 != "}" } }.joined())
    }
    return found
  }

  private static func isInterpolated(_ text: String) -> Bool {
    text.contains(byte: UInt8(ascii: "%")) && text.contains("%{")
  }

  private static func interpolations(in value: ConfigValue) -> [(SourceSpan, String)] {
    switch value.content {
    case .string(let text): isInterpolated(text) ? [(value.span, text)] : []
    case .sequence(let items): items.flatMap(interpolations)
    default:
      value.members.flatMap {
        (isInterpolated($0.key) ? [($0.keySpan, $0.key)] : []) + interpolations(in: $0.value)
      }
    }
  }
}
