import ConfigModel

/// The settings `nulls` and `types`.
extension SettingsReader {
  mutating func nulls(_ value: ConfigValue) -> Settings.Nulls? {
    guard case .string(let text) = value.content, let nulls = Settings.Nulls(rawValue: text) else {
      invalid(value.span, "nulls is keep or drop")
      return nil
    }
    return nulls
  }

  mutating func readTypes(_ value: ConfigValue) {
    guard case .boolean(let flag) = value.content else {
      return invalid(value.span, "types is true or false")
    }
    settings.publishesTypes = flag
  }
}
