import ConfigModel

/// The places of the roles and prefixes in access.yaml.
struct AccessPlaces: Sendable {
  var roles: [String: SourceSpan] = [:]
  /// The first place of each prefix.
  var prefixes: [ExactText: SourceSpan] = [:]
}

/// A reader of access.yaml that reports every mistake in it.
struct AccessReader {
  /// The role that may do everything.
  private static let administrators = "root"
  /// Names of roles and identities, longer than any certificate's URI has reason to be.
  private static let nameBytes = 1024

  let settings: Settings
  private var policy = AccessPolicy()
  var places = AccessPlaces()
  private var teamRoles: Set<String> = []
  private var diagnostics: [Diagnostic] = []
  /// Grants and memberships so far.
  private var count = 0

  /// Adds the content of access.yaml to the settings.
  static func read(
    _ tree: SourceTree, into settings: inout Settings, _ diagnostics: inout [Diagnostic]
  ) {
    guard let file = tree.file(at: Settings.accessFileName) else { return }
    var reader = AccessReader(settings: settings)
    defer { diagnostics += reader.diagnostics }
    guard file.kind == .file else {
      reader.diagnostics.append(
        Diagnostic(
          .fileSymlink, at: SourceSpan(file: file.path), "access.yaml can't be a symbolic link"))
      return
    }
    guard let (value, _) = FileParser.parse(file, .yaml, &reader.diagnostics),
      !reader.diagnostics.hasErrors
    else { return }
    reader.read(value)
    (settings.access, settings.accessPlaces) = (reader.policy, reader.places)
    settings.teamRoles = reader.teamRoles
  }

  private init(settings: Settings) { self.settings = settings }

  mutating func invalid(_ span: SourceSpan, _ message: String, hint: String? = nil) {
    diagnostics.append(Diagnostic(.configInvalid, at: span, message, hint: hint))
  }

  mutating func unknown(_ member: ConfigValue.Member, among known: [String]) {
    diagnostics.append(
      Diagnostic(
        .configUnknownKey, at: member.keySpan, "unknown key '\(member.key)'",
        hint: known.first { Spelling.isNear($0, member.key) }.map { "did you mean '\($0)'?" }
          ?? "valid keys: \(known.joined(separator: ", "))"))
  }

  private mutating func read(_ value: ConfigValue) {
    guard case .map(let members) = value.content else {
      return invalid(
        value.span, "access.yaml must be a map with 'roles' and 'bindings'",
        hint: "add 'apiVersion: configsync/v1', or delete the file")
    }
    if value["apiVersion"] == nil {
      invalid(
        SourceSpan(file: Settings.accessFileName), "apiVersion is missing",
        hint: "add 'apiVersion: configsync/v1'")
    }
    // The bindings name roles, whichever comes first in the file.
    for member in members where member.key == "roles" { readRoles(member.value) }
    for member in members where member.key != "roles" {
      switch member.key {
      case "apiVersion":
        if member.value.content != .string("configsync/v1") {
          invalid(member.value.span, "apiVersion must be 'configsync/v1'")
        }
      case "bindings": readBindings(member.value)
      default: unknown(member, among: ["apiVersion", "bindings", "roles"])
      }
    }
    if count > CompilerLimits.accessEntries {
      invalid(
        value.span,
        "access.yaml has \(count) grants and members, which exceeds the limit of "
          + "\(CompilerLimits.accessEntries)",
        hint: "grant a prefix instead of individual keys, or let several services share an identity"
      )
    }
  }

  // MARK: - Roles

  private mutating func readRoles(_ value: ConfigValue) {
    guard case .map(let members) = value.content else {
      return invalid(
        value.span, "roles must be a map from role names to lists of grants",
        hint: "for example 'payments: [{prefix: /production/payments/, access: read}]'")
    }
    for member in members {
      let isName =
        !member.key.isEmpty && member.key.utf8.count <= Self.nameBytes
        && member.key.utf8.allSatisfy(Self.isOfRoleName)
      if !isName {
        invalid(
          member.keySpan, "a role name may only contain letters, digits, '.', '_', '-' and '/'")
      } else if member.key == AccessReader.administrators {
        refuseAdministrators(member.keySpan)
      } else {
        readGrants(of: member)
      }
    }
  }

  /// A commit must not decide who may decide everything. So it can lock out no administrator, either.
  private mutating func refuseAdministrators(_ span: SourceSpan) {
    invalid(
      span, "the role 'root' can't be granted by a commit",
      hint: "an administrator can grant it: configsync auth user give-role NAME root")
  }

  private static func isOfRoleName(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
      UInt8(ascii: "0")...UInt8(ascii: "9"):
      true
    default: "._-/".utf8.contains(byte)
    }
  }

  private mutating func readGrants(of role: ConfigValue.Member) {
    (policy.roles[role.key], places.roles[role.key]) = ([], role.keySpan)
    guard case .sequence(let items) = role.value.content, !items.isEmpty else {
      return invalid(
        role.value.span, "the grants of '\(role.key)' must be a non-empty list",
        hint: "for example '[{prefix: /production/payments/, access: read}]'")
    }
    var grants: [ExactText: AccessPolicy.Right] = [:]
    for item in items {
      if item["as"]?.content == .string(RolePurpose.team.rawValue), item["source"] == nil {
        teamRoles.insert(role.key)
      }
      for grant in expand(item) {
        grants[grant.prefix] = grants[grant.prefix]?.joined(with: grant.access) ?? grant.access
      }
    }
    policy.roles[role.key] = grants.sorted { $0.key < $1.key }
      .map { AccessPolicy.Grant(prefix: $0.key, access: $0.value) }
    count += items.count
  }

  private mutating func expand(_ item: ConfigValue) -> [AccessPolicy.Grant] {
    if let purpose: ConfigValue = item["as"] { return grants(of: item, as: purpose) }
    guard let whole: AccessPolicy.Grant = grant(item) else { return [] }
    return readsSecrets(item) ? [whole] : AccessReader.withoutSecrets(whole)
  }

  private mutating func readsSecrets(_ grant: ConfigValue) -> Bool {
    guard let secrets = grant["secrets"] else { return true }
    guard case .boolean(let isAllowed) = secrets.content else {
      invalid(secrets.span, "secrets must be true or false")
      return false
    }
    return isAllowed
  }

  /// Returns the grants that stand for one with `secrets: false`. Records have no secrets.
  private static func withoutSecrets(_ grant: AccessPolicy.Grant) -> [AccessPolicy.Grant] {
    guard grant.access != .write, !ReservedKeys.contains(grant.prefix.bytes) else { return [grant] }
    let masked: ExactText = ExactText(AccessNames.secretless + grant.prefix.description)
    let read: AccessPolicy.Grant = AccessPolicy.Grant(prefix: masked, access: .read)
    let write: AccessPolicy.Grant = AccessPolicy.Grant(prefix: grant.prefix, access: .write)
    return grant.access == .read ? [read] : [read, write]
  }

  private mutating func grant(_ value: ConfigValue) -> AccessPolicy.Grant? {
    guard case .map(let members) = value.content else {
      invalid(value.span, "a grant must be a map with 'prefix', and 'access' or 'as'")
      return nil
    }
    if let source: ConfigValue = value["source"] {
      invalid(source.span, "'source' requires 'as: team'")
    }
    for member in members where !["prefix", "access", "secrets", "source"].contains(member.key) {
      unknown(member, among: ["access", "as", "prefix", "secrets", "source"])
    }
    guard let prefix = value["prefix"], let access = value["access"] else {
      invalid(value.span, "a grant requires 'prefix', and 'access' or 'as'")
      return nil
    }
    guard case .string(let word) = access.content, let right = AccessPolicy.Right(rawValue: word)
    else {
      invalid(access.span, "access must be read, write or readwrite")
      return nil
    }
    guard case .string(let text) = prefix.content, checkPrefix(text, right, at: prefix.span) else {
      if case .string = prefix.content { return nil }
      invalid(prefix.span, "prefix must be a key, or a key prefix that ends with a slash")
      return nil
    }
    let exact = ExactText(text)
    places.prefixes[exact] = places.prefixes[exact] ?? prefix.span
    return AccessPolicy.Grant(prefix: exact, access: right)
  }

  /// Reports a prefix that this source may not give access to: keys of other sources, and writing
  /// configsync's own records.
  mutating func checkPrefix(
    _ text: String, _ right: AccessPolicy.Right, at span: SourceSpan
  ) -> Bool {
    guard text.utf8.first == UInt8(ascii: "/") else {
      invalid(span, "a prefix must start with '/'", hint: "for example '/production/payments/'")
      return false
    }
    let path = ConfigPath(key: text).folder
    let parts = path.segments(below: path.top)
    let isRoot = text == "/"
    guard isRoot || parts.allSatisfy({ !$0.isEmpty && SettingsReader.isSegment($0) })
    else {
      invalid(
        span, "'\(text)' is not a valid key or prefix", hint: SettingsReader.segmentHint)
      return false
    }
    // `log`, `status` and `blame` read the records, so people need that right.
    if path.isReserved, right == .read { return true }
    // A request for `sync` only triggers a poll. One file serves the sources of all environments, whose names it doesn't know.
    if parts.count == 4, text == ReservedKeys.ring(of: parts[2]) { return true }
    // The consumers of the source's keys write records of their own.
    if text.utf8.starts(with: ReservedKeys.consumers(of: settings.prefix.inside).utf8) {
      return true
    }
    guard !path.isReserved else {
      invalid(
        span, "keys under '/.configsync/' are reserved: a role may only read them",
        hint:
          "consumers write their records under "
          + "'\(ReservedKeys.consumers(of: settings.prefix.inside))', and 'sync' writes "
          + "'\(ReservedKeys.ring(of: settings.name))'"
      )
      return false
    }
    guard path == settings.prefix || path.isInside(settings.prefix) else {
      invalid(
        span,
        "'\(text)' is outside this source's prefix '\(settings.prefix.inside)'",
        hint: "a source can only grant access to its own keys")
      return false
    }
    guard !isRoot || right == .read else {
      invalid(
        span, "'/' includes configsync's own records, which no role may write",
        hint: "list the prefixes that the role may write, such as '/production/'")
      return false
    }
    return true
  }

  // MARK: - Bindings

  private mutating func readBindings(_ value: ConfigValue) {
    guard case .sequence(let items) = value.content else {
      return invalid(
        value.span, "bindings must be a list of roles with their identities",
        hint: "for example '[{role: payments, identities: [alice]}]'")
    }
    var members: [String: Set<ExactText>] = [:]
    for item in items { readBinding(item, into: &members) }
    policy.members = members.mapValues { $0.sorted() }
  }

  private mutating func readBinding(
    _ value: ConfigValue, into members: inout [String: Set<ExactText>]
  ) {
    guard case .map(let fields) = value.content else {
      return invalid(
        value.span, "a binding must be a map with 'role', and 'identities' or 'groups'")
    }
    for field in fields where !["role", "identities", "groups"].contains(field.key) {
      unknown(field, among: ["groups", "identities", "role"])
    }
    guard let role = value["role"], value["identities"] != nil || value["groups"] != nil else {
      return invalid(value.span, "a binding requires 'role', and 'identities' or 'groups'")
    }
    guard case .string(let name) = role.content else {
      return invalid(role.span, "role must be a string", hint: "put it in quotes")
    }
    guard name != AccessReader.administrators else { return refuseAdministrators(role.span) }
    guard policy.roles[name] != nil else {
      let near = policy.roles.keys.sorted().first { Spelling.isNear($0, name) }
      return invalid(
        role.span, "the role '\(name)' is not defined under 'roles'",
        hint: near.map { "did you mean '\($0)'?" })
    }
    if let groups = value["groups"] { readGroups(groups, of: name, into: &members) }
    guard let identities = value["identities"] else { return }
    guard case .sequence(let items) = identities.content, !items.isEmpty else {
      return invalid(
        identities.span, "the identities of '\(name)' must be a non-empty list",
        hint: "use user names or certificate URIs, such as spiffe://acme/user/api")
    }
    for item in items {
      if let identity = identity(item) { members[name, default: []].insert(ExactText(identity)) }
    }
    count += items.count
  }

  private mutating func readGroups(
    _ groups: ConfigValue, of role: String, into members: inout [String: Set<ExactText>]
  ) {
    guard case .sequence(let items) = groups.content, !items.isEmpty else {
      return invalid(
        groups.span, "the groups of '\(role)' must be a list with at least one item",
        hint: "for example '[\"oidc:payments\"]'")
    }
    for item in items {
      guard case .string(let name) = item.content else {
        invalid(item.span, "a group must be a string", hint: "put it in quotes")
        continue
      }
      // Directory services allow spaces in the name of a group.
      guard !name.isEmpty, name.utf8.count <= Self.nameBytes,
        !name.utf8.contains(where: { $0 < 0x20 || $0 == 0x7f })
      else {
        invalid(item.span, "a group must have 1 to \(Self.nameBytes) bytes, on one line")
        continue
      }
      members[role, default: []].insert(ExactText(AccessNames.group + name))
    }
    count += items.count
  }

  private mutating func identity(_ value: ConfigValue) -> String? {
    guard case .string(let text) = value.content else {
      invalid(value.span, "an identity must be a string", hint: "put it in quotes")
      return nil
    }
    let isName =
      !text.isEmpty && text.utf8.count <= Self.nameBytes
      && !text.unicodeScalars.contains {
        $0.value < 0x20 || $0.value == 0x7f || $0.properties.isWhitespace
      }
    guard isName else {
      invalid(value.span, "an identity must have at most \(Self.nameBytes) bytes and no spaces")
      return nil
    }
    if let group = AccessNames.group(ofUser: text) {
      invalid(value.span, "'\(text)' is a group", hint: "list '\(group)' under 'groups'")
      return nil
    }
    return text
  }
}
