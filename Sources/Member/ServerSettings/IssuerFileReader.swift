import Compiler
package import ConfigModel
import Foundation
import KeyServices
package import OpenID
import TextCoding

/// A reader of `--oidc-config`, which lists OpenID Connect issuers.
package struct IssuerFileReader: SettingsFileReader {
  package var diagnostics: [Diagnostic]
  /// The directory from which relative paths are resolved.
  private let directory: URL

  private static let keys: [String] = [
    "audiences", "caFile", "cliClientId", "clientAuthMethod", "clientId", "clientSecretFile",
    "displayName", "groupsClaim", "groupsPrefix", "jwksFile", "jwksRefresh", "jwksUrl", "name",
    "requiredClaims", "scopes", "tokenFile", "url", "usernameClaim", "usernamePrefix",
  ]

  /// - Throws: `ServerSettingsError` with all errors in the file.
  package static func read(_ path: String) throws -> [IssuerSetting] {
    let (value, found) = readYAML(Array(try PrivateFile.read(path).utf8), named: path)
    var reader: IssuerFileReader = IssuerFileReader(
      diagnostics: found, directory: URL(fileURLWithPath: path).deletingLastPathComponent())
    if let value, case let issuers = reader.issuers(value), !reader.diagnostics.hasErrors {
      return issuers
    }
    throw ServerSettingsError(reader.diagnostics, in: path)
  }

  private mutating func issuers(_ value: ConfigValue) -> [IssuerSetting] {
    if value["apiVersion"]?.content != .string("configsync/v1") {
      invalid(value.span, "the file must begin with 'apiVersion: configsync/v1'")
    }
    if value["issuers"] == nil { invalid(value.span, "the file has no 'issuers'") }
    var issuers: [IssuerSetting] = []
    for member in members(value, "the file") where member.key != "apiVersion" {
      guard member.key == "issuers" else {
        unknown(member, among: ["apiVersion", "issuers"])
        continue
      }
      issuers = items(member.value, "issuers").map { issuer($0) }
    }
    return issuers
  }

  private mutating func issuer(_ value: ConfigValue) -> IssuerSetting {
    var issuer: IssuerSetting = IssuerSetting()
    for member in members(value, "an issuer") { read(member, into: &issuer) }
    if value["name"] == nil { invalid(value.span, "an issuer has no 'name'") }
    if value["url"] == nil { issuer.url = defaultURL(of: value, tokenFile: issuer.keysTokenFile) }
    if issuer.audiences.isEmpty {
      invalid(value.span, "an issuer needs 'clientId' for people, or 'audiences' for workloads")
    }
    if value["usernamePrefix"] == nil { issuer.usernamePrefix = issuer.name + ":" }
    issuer.signIn = !issuer.clientID.isEmpty || issuer.cliClientID != nil
    return issuer
  }

  private mutating func read(_ member: ConfigValue.Member, into issuer: inout IssuerSetting) {
    let (key, value) = (member.key, member.value)
    switch key {
    case "name": issuer.name = name(value)
    case "displayName": issuer.displayName = text(value, key)
    case "url": issuer.url = text(value, key) ?? ""
    case "clientId": issuer.clientID = scalar(value, key) ?? ""
    case "cliClientId": issuer.cliClientID = scalar(value, key)
    case "audiences": issuer.extraAudiences = scalars(value, key)
    case "clientSecretFile": issuer.clientSecretFile = file(value, key)
    case "clientAuthMethod": issuer.clientAuthMethod = authMethod(value)
    case "scopes": issuer.scopes = scalars(value, key)
    case "caFile": issuer.caFile = file(value, key)
    case "jwksFile": issuer.keyFile = file(value, key)
    case "jwksUrl": issuer.keysURL = text(value, key)
    case "tokenFile": issuer.keysTokenFile = file(value, key)
    case "jwksRefresh":
      issuer.keyRefresh = duration(member, from: .zero) ?? .zero
    case "usernameClaim": issuer.usernameClaim = text(value, key) ?? ""
    case "usernamePrefix": issuer.usernamePrefix = prefix(value, key)
    case "groupsClaim": issuer.groupsClaim = text(value, key)
    case "groupsPrefix": issuer.groupsPrefix = prefix(value, key)
    case "requiredClaims":
      for claim in members(value, key) {
        issuer.requiredClaims[claim.key] = scalars(claim.value, "a required claim")
      }
    default: unknown(member, among: IssuerFileReader.keys)
    }
  }

  /// Returns the `iss` of the member's own token. The operator has named that file, so its signature needs no check.
  private mutating func defaultURL(of issuer: ConfigValue, tokenFile: String?) -> String {
    struct Claims: Decodable { let iss: String }
    guard let tokenFile else {
      invalid(issuer.span, "an issuer has no 'url'")
      return ""
    }
    guard let parts: [Substring] = try? PrivateFile.read(tokenFile).split(separator: "."),
      parts.count == 3, let payload: Data = Base64.decodeLeniently(parts[1]),
      let claims: Claims = try? JSONDecoder().decode(Claims.self, from: payload)
    else {
      invalid(
        issuer.span, "an issuer has no 'url', and its tokenFile has no readable token with 'iss'")
      return ""
    }
    return claims.iss
  }

  /// The name becomes part of a file name and of the default prefix.
  private mutating func name(_ value: ConfigValue) -> String {
    guard let name: String = text(value, "name") else { return "" }
    if name.wholeMatch(of: /[a-z0-9][a-z0-9-]{0,62}/) == nil {
      invalid(value.span, "name must have up to 63 lowercase letters, digits and hyphens")
    }
    return name
  }

  /// The colon keeps an issuer from completing its prefix to the name of a local user.
  private mutating func prefix(_ value: ConfigValue, _ key: String) -> String {
    guard let prefix: String = text(value, key) else { return "" }
    if !prefix.hasSuffix(":") { invalid(value.span, "\(key) must end with ':'") }
    return prefix
  }

  private mutating func authMethod(_ value: ConfigValue) -> IssuerSetting.ClientAuthMethod {
    guard let name: String = text(value, "clientAuthMethod") else { return .auto }
    if let method = IssuerSetting.ClientAuthMethod(rawValue: name) { return method }
    let known: [String] = IssuerSetting.ClientAuthMethod.allCases.map(\.rawValue)
    invalid(value.span, "clientAuthMethod must be one of \(known.joined(separator: ", "))")
    return .auto
  }

  private mutating func file(_ value: ConfigValue, _ key: String) -> String? {
    text(value, key).map { $0.hasPrefix("/") ? $0 : directory.appendingPathComponent($0).path }
  }

  /// Returns a string, or a number or Boolean as it appears in a claim.
  private mutating func scalar(_ value: ConfigValue, _ what: String) -> String? {
    switch value.content {
    case .number(let digits): return digits
    case .boolean(let flag): return String(flag)
    default: return text(value, what)
    }
  }

  /// Returns the items of a list, or a single value as a list of one.
  private mutating func scalars(_ value: ConfigValue, _ what: String) -> [String] {
    guard case .sequence(let items) = value.content else {
      return scalar(value, what).map { [$0] } ?? []
    }
    if items.isEmpty { invalid(value.span, "\(what) must not be empty") }
    return items.compactMap { scalar($0, what) }
  }
}
