import ConfigModel
import JSONSchema

extension SettingsReader {
  /// Returns the schema file that a rule names, relative to configsync.yaml. If the name is
  /// invalid, reports it and returns nil.
  mutating func namedSchema(_ value: ConfigValue) -> NamedSchema? {
    guard case .string(let text) = value.content, !text.isEmpty else {
      invalid(value.span, "schema must be a string with the path of a file in the repository")
      return nil
    }
    guard let path = RepositoryPath.resolve(text, from: "") else {
      invalid(
        value.span, "schema must be a file path relative to the repository root",
        hint: "schemas are never downloaded; keep a copy in the repository")
      return nil
    }
    return NamedSchema(target: .file(ConfigPath(escaped: path)), text: text, span: value.span)
  }

  /// Reads `policies`: patterns of files, relative to configsync.yaml.
  mutating func readPolicies(_ value: ConfigValue) {
    guard case .sequence(let items) = value.content else {
      return invalid(
        value.span, "policies must be a list of patterns",
        hint: "for example '[policies/*.jsonnet]'")
    }
    guard items.count <= CompilerLimits.patterns else {
      return invalid(value.span, "policies has more than \(CompilerLimits.patterns) patterns")
    }
    for item in items {
      guard case .string(let text) = item.content else {
        invalid(item.span, "a pattern must be a string")
        continue
      }
      do {
        settings.policies.append((try Glob(text), item.span))
      } catch {
        invalid(item.span, "the pattern is malformed: \(error.description)")
      }
    }
  }

  /// Reads `prune`: how many keys one commit may delete.
  mutating func readPrune(_ value: ConfigValue) {
    guard case .map(let members) = value.content else {
      return invalid(
        value.span, "prune must be a map",
        hint: "for example '{maxDeletes: 100, maxDeletePercent: 30}'"
      )
    }
    var prune = PruneLimits(span: value.span)
    for member in members {
      switch member.key {
      case "maxDeletes":
        prune.maximumDeletes = count(member.value, upTo: Int.max)
        if prune.maximumDeletes == nil {
          invalid(member.value.span, "maxDeletes must be a non-negative integer")
        }
      case "maxDeletePercent":
        prune.maximumPercent = count(member.value, upTo: 100)
        if prune.maximumPercent == nil {
          invalid(member.value.span, "maxDeletePercent must be an integer between 0 and 100")
        }
      default: unknown(member, among: ["maxDeletes", "maxDeletePercent"])
      }
    }
    if members.isEmpty { invalid(value.span, "prune requires maxDeletes or maxDeletePercent") }
    settings.prune = prune
  }

  private func count(_ value: ConfigValue, upTo most: Int) -> Int? {
    guard case .number(let digits) = value.content, let count = Int(digits), 0...most ~= count
    else { return nil }
    return count
  }

  mutating func readSignatures(_ value: ConfigValue) {
    switch value.content {
    case .string("none"): settings.requiresSignatures = false
    case .string("required"): settings.requiresSignatures = true
    default: invalid(value.span, "signatures must be none or required")
    }
  }

  /// Reads a setting that has one valid value, and returns true if it has that.
  ///
  /// - Parameter retired: the values that act like an omitted setting. A live commit may still have one.
  mutating func isSet(_ setting: ConfigValue.Member, to valid: String, retired: Set<String>) -> Bool
  {
    let value = setting.value
    if let text = value.scalarText, retired.contains(text) {
      warnOfUnused(
        value.span, "'\(setting.key): \(text)' no longer has an effect",
        hint: "remove the line, or write '\(setting.key): \(valid)'")
    } else if value.content != .string(valid) {
      invalid(value.span, "\(setting.key) must be '\(valid)', or be omitted")
    }
    return value.content == .string(valid)
  }

  mutating func readOverwritten(_ value: ConfigValue) {
    guard case .string(let name) = value.content, ["apply", "skip"].contains(name) else {
      return invalid(value.span, "overwritten must be 'apply' or 'skip'")
    }
    settings.skipsOverwritten = name == "skip"
  }

  /// Reads a setting that lists email addresses.
  mutating func addresses(in value: ConfigValue, of setting: String) -> Set<MailAddress> {
    let message: String =
      "\(setting) must be a list of email addresses, such as [alice@example.com]"
    guard case .sequence(let items) = value.content else {
      invalid(value.span, message)
      return []
    }
    var found: Set<MailAddress> = []
    for item in items {
      if case .string(let address) = item.content, SettingsReader.isAddress(address) {
        found.insert(MailAddress(address))
      } else {
        invalid(item.span, message)
      }
    }
    return found
  }

  /// Reads `owners`: for each prefix of keys, the accounts or addresses that own them.
  mutating func readOwners(_ value: ConfigValue) {
    guard case .map(let members) = value.content else {
      return invalid(
        value.span, "owners must be a map from prefixes to lists of accounts or email addresses",
        hint: "for example '/production/payments/: [\"@acme/payments\"]'")
    }
    guard members.count <= CompilerLimits.owners else {
      return invalid(value.span, "more than \(CompilerLimits.owners) prefixes have owners")
    }
    for member in members { readOwners(of: member) }
  }

  /// Returns whether the text begins like the keys of this source: with a slash, or without one if
  /// `prefix` is empty.
  func namesKeys(_ text: String) -> Bool { ConfigPath(key: text).isBare == settings.prefix.isBare }

  /// Text for messages that says how the keys of this source begin.
  var beginning: String {
    settings.prefix.isBare
      ? "must not start with '/', because 'prefix' is empty" : "must start with '/'"
  }

  static let segmentHint =
    "within a segment, escape '/' as %2F and '%' as %25; no other escapes are allowed"

  /// Returns whether a part of a path is escaped exactly as keys are.
  static func isSegment(_ part: String) -> Bool {
    ConfigPath.unescape(part).map(ConfigPath.escape) == part
  }

  private mutating func readOwners(of member: ConfigValue.Member) {
    let prefix = ConfigPath(key: member.key)
    let segments = prefix.folder.segments(below: prefix.top)
    guard namesKeys(member.key), !segments.contains("") else {
      return invalid(
        member.keySpan,
        "a prefix \(beginning), and can't have empty segments")
    }
    // No key has a part that is escaped otherwise, so these owners would protect nothing.
    guard segments.allSatisfy(SettingsReader.isSegment) else {
      return invalid(
        member.keySpan, "'\(member.key)' is not a valid key prefix",
        hint: SettingsReader.segmentHint)
    }
    guard case .sequence(let items) = member.value.content else {
      return invalid(
        member.value.span,
        "the owners of '\(member.key)' must be a list of accounts or email addresses",
        hint: "to let anyone change the values, write '[]'")
    }
    var owners = Owners(prefix: prefix, span: member.keySpan, isOpen: items.isEmpty)
    for item in items {
      if case .string(let name) = item.content, let account = Account(name) {
        owners.accounts.insert(account)
      } else if case .string(let address) = item.content, SettingsReader.isAddress(address) {
        owners.people.insert(MailAddress(address))
      } else {
        invalid(
          item.span,
          "an owner must be an account such as \"@alice\", a team such as \"@acme/platform\", or an email address"
        )
      }
    }
    if !owners.accounts.isEmpty, !owners.people.isEmpty {
      invalid(
        member.keySpan, "'\(member.key)' has both accounts and email addresses as owners",
        hint: "use one kind: an address can be faked, which would bypass the review")
    }
    if !settings.owners.add(owners, at: prefix.folder) {
      invalid(member.keySpan, "'\(member.key)' already has owners")
    }
  }

  private static func isAddress(_ text: String) -> Bool {
    let parts = text.utf8.split(separator: UInt8(ascii: "@"), omittingEmptySubsequences: false)
    return parts.count == 2 && parts.allSatisfy { !$0.isEmpty }
      && !text.utf8.contains { $0 <= 0x20 || "<>,;".utf8.contains($0) }
  }

  /// Reports owners of keys outside of `prefix`: this source publishes none there, so they would
  /// protect nothing. Needs all settings to be read.
  mutating func checkOwners() {
    let prefix = settings.prefix
    for (folder, owners) in settings.owners.entries
    where OwnerTable.intersection(of: folder, and: prefix) == nil {
      invalid(
        owners.span,
        "'\(owners.prefix)' is outside this source's prefix '\(prefix)'",
        hint: "write the full key, including the source's prefix")
    }
    guard let first = settings.owners.entries.first(where: { !$0.owners.accounts.isEmpty }) else {
      return
    }
    if settings.onCall.isEmpty {
      invalid(
        first.owners.span, "accounts in 'owners' need 'onCall', so that a rollback needs no review",
        hint: "list the addresses of those who may roll back, as in 'onCall: [alice@example.com]'")
    }
    if settings.requiresSignatures {
      invalid(
        first.owners.span, "accounts in 'owners' can't be combined with 'signatures: required'",
        hint: "name the owners by their email addresses, or require no signatures")
    }
  }
}
