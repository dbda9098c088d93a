import ConfigModel

/// A pattern of keys that no commit may delete.
struct ProtectedKeys: Sendable {
  /// Matches whole keys, with the prefix of the source.
  var pattern: Glob
  var span: SourceSpan

  func covers(_ key: ConfigPath) -> Bool { pattern.matches(key: key) }
}

extension SettingsReader {
  /// Reads `protect`: patterns of keys that no commit may delete.
  mutating func readProtect(_ value: ConfigValue) {
    guard case .sequence(let items) = value.content else {
      return invalid(
        value.span, "protect must be a list of key patterns",
        hint: "for example '[/production/payments/**]'")
    }
    guard items.count <= CompilerLimits.protectedPatterns else {
      return invalid(
        value.span, "protect has more than \(CompilerLimits.protectedPatterns) patterns")
    }
    for item in items {
      guard case .string(let text) = item.content else {
        invalid(item.span, "a pattern must be a string")
        continue
      }
      // A pattern that matches no key of this source would protect nothing.
      guard namesKeys(text), text != "/", !text.isEmpty else {
        invalid(
          item.span, "a key pattern \(beginning)", hint: "patterns are matched against full keys")
        continue
      }
      guard text.utf8.last != UInt8(ascii: "/") else {
        invalid(
          item.span, "a key pattern can't end with '/'",
          hint: "use '\(text)**' to match everything under the prefix")
        continue
      }
      do {
        settings.protected.append(
          ProtectedKeys(pattern: try Glob(text, of: .keys), span: item.span))
      } catch {
        invalid(item.span, "the pattern is malformed: \(error.description)")
      }
    }
    if settings.protected.reduce(0, { $0 + $1.pattern.length })
      > CompilerLimits.protectedPatternLength
    {
      invalid(
        value.span,
        "the total length of the patterns exceeds \(CompilerLimits.protectedPatternLength) "
          + "characters")
    }
  }

  /// Reports patterns of keys outside of `prefix`: this source publishes none there, so they would
  /// protect nothing. Needs all settings to be read.
  mutating func checkProtected() {
    let prefix = settings.prefix.text
    for entry in settings.protected {
      let fixed = entry.pattern.fixedStart
      guard !fixed.utf8.starts(with: prefix.utf8), !prefix.utf8.starts(with: fixed.utf8) else {
        continue
      }
      invalid(
        entry.span,
        "'\(entry.pattern.pattern)' is outside this source's prefix '\(prefix)'",
        hint: "write the full key, including the source's prefix")
    }
  }
}
