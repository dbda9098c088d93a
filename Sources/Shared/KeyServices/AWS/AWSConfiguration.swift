import Crypto
import Foundation
import HostSystem
import TextCoding

/// The environment together with `~/.aws/config` and `~/.aws/credentials`, as they are now.
///
/// It only decides where credentials come from, and sends no request.
struct AWSConfiguration {
  private typealias Section = [String: String]

  private let settings: AWSSettings
  /// The sections of both files by their names in the config file, such as `profile default`.
  private var sections: [String: Section] = [:]
  /// The reason why one of the files can't be read. It only matters if no credentials are found.
  private var fileProblem: KeyServiceError?

  private var environment: [String: String] { settings.environment }
  private var profileName: String { settings.selectedProfile ?? "default" }
  var profile: [String: String] { sections["profile \(profileName)"] ?? [:] }

  init(_ settings: AWSSettings) {
    self.settings = settings
    for (name, section) in read("config", variable: "AWS_CONFIG_FILE") {
      sections[name == "default" ? "profile default" : name, default: [:]].merge(section) { $1 }
    }
    for (name, section) in read("credentials", variable: "AWS_SHARED_CREDENTIALS_FILE") {
      // A session token belongs to the key beside it.
      if section["aws_access_key_id"] != nil {
        sections["profile \(name)"]?["aws_session_token"] = nil
      }
      sections["profile \(name)", default: [:]].merge(section) { $1 }
    }
  }

  func endpoint(of service: AWSEndpoint.Service, in region: String) -> AWSEndpoint {
    let services: Section = profile["services"].flatMap { sections["services \($0)"] } ?? [:]
    let addresses: [String?] = [
      environment["AWS_ENDPOINT_URL_\(service.rawValue.uppercased())"],
      environment["AWS_ENDPOINT_URL"], services["\(service.rawValue).endpoint_url"],
      profile["endpoint_url"],
    ]
    let variants: [AWSEndpoint.Variant] = AWSEndpoint.Variant.allCases.filter {
      (environment["AWS_" + $0.rawValue.uppercased()] ?? profile[$0.rawValue])?.lowercased()
        == "true"
    }
    return AWSEndpoint(
      of: service, in: region, address: addresses.compactMap(\.self).first,
      authoritiesFile: environment["AWS_CA_BUNDLE"] ?? profile["ca_bundle"], variants: Set(variants)
    )
  }

  /// Returns the first source that is configured: environment, profile, container, instance role.
  func credentialSource() throws(KeyServiceError) -> AWSCredentialSource {
    if settings.profile == nil {
      if let keys: AWSCredentialSource = environmentKeys { return keys }
      if let arn: String = environment["AWS_ROLE_ARN"],
        let file: String = environment["AWS_WEB_IDENTITY_TOKEN_FILE"]
      {
        let role: AWSRole = AWSRole(arn: arn, sessionName: environment["AWS_ROLE_SESSION_NAME"])
        return .webIdentity(role, tokenFile: file)
      }
    }
    if settings.selectedProfile != nil || !profile.isEmpty,
      let source: AWSCredentialSource = try source(ofProfile: profileName, depth: 0)
    {
      return source
    }
    if let container: AWSCredentialSource = try containerSource() { return container }
    if ["true", "1"].contains(environment["CONFIGSYNC_AWS_INSTANCE_ROLE"]?.lowercased()) {
      return try instanceRoleSource()
    }
    throw fileProblem
      ?? KeyServiceError(
        "there are no credentials for AWS in the environment, in the profile '\(profileName)' or at a "
          + "container endpoint; to use the EC2 instance role, set CONFIGSYNC_AWS_INSTANCE_ROLE=true"
      )
  }

  // MARK: - Sources

  private var environmentKeys: AWSCredentialSource? {
    AWSCredentials(
      id: environment["AWS_ACCESS_KEY_ID"], secret: environment["AWS_SECRET_ACCESS_KEY"],
      sessionToken: environment["AWS_SESSION_TOKEN"]
    ).map(AWSCredentialSource.keys)
  }

  /// Returns nil if the profile has only other settings, such as a region.
  private func source(ofProfile name: String, depth: Int) throws(KeyServiceError)
    -> AWSCredentialSource?
  {
    guard let profile: Section = sections["profile \(name)"] else {
      throw fileProblem ?? KeyServiceError("the AWS profile '\(name)' doesn't exist")
    }
    let keys: AWSCredentialSource? = AWSCredentials(
      id: profile["aws_access_key_id"], secret: profile["aws_secret_access_key"],
      sessionToken: profile["aws_session_token"]
    ).map(AWSCredentialSource.keys)
    // A source profile's own keys take precedence over its role, so a profile can be its own source.
    // Tools that prompt for MFA store the role's temporary keys under the profile's name.
    if depth > 0 || profile["mfa_serial"] != nil, let keys { return keys }
    if let arn: String = profile["role_arn"] {
      let role: AWSRole = AWSRole(
        arn: arn, sessionName: profile["role_session_name"], externalID: profile["external_id"],
        seconds: profile["duration_seconds"])
      if let file: String = profile["web_identity_token_file"] {
        return .webIdentity(role, tokenFile: expanded(file))
      }
      if let base: AWSCredentialSource = try roleSource(of: profile, named: name, depth: depth) {
        return .role(role, source: base)
      }
      guard keys != nil else {
        throw KeyServiceError(
          "the AWS profile '\(name)' has a role_arn, but no credentials from source_profile, "
            + "credential_source or web_identity_token_file")
      }
    }
    if let keys { return keys }
    if profile["sso_account_id"] != nil { return try singleSignOnSource(of: profile, named: name) }
    guard profile["login_session"] == nil || profile["credential_process"] != nil else {
      throw KeyServiceError(
        "the AWS profile '\(name)' uses 'aws login', whose cache configsync can't read: use another "
          + "profile with 'credential_process = aws configure export-credentials --profile \(name)'"
      )
    }
    return profile["credential_process"].map {
      .process(command: $0, profile: name)
    }
  }

  private func roleSource(of profile: Section, named name: String, depth: Int)
    throws(KeyServiceError) -> AWSCredentialSource?
  {
    guard profile["mfa_serial"] == nil else {
      throw KeyServiceError(
        "the AWS profile '\(name)' requires MFA, which configsync can't prompt for: use a "
          + "credential_process")
    }
    if let next: String = profile["source_profile"] {
      guard depth < AWSLimits.roleChain else {
        throw KeyServiceError(
          "the source_profile settings of the AWS profile '\(profileName)' form a cycle, or a chain "
            + "of more than \(AWSLimits.roleChain) roles")
      }
      return try source(ofProfile: next, depth: depth + 1)
    }
    switch profile["credential_source"] {
    case "Environment": return environmentKeys
    case "EcsContainer": return try containerSource()
    case "Ec2InstanceMetadata": return try instanceRoleSource()
    default: return nil
    }
  }

  private func singleSignOnSource(of profile: Section, named name: String) throws(KeyServiceError)
    -> AWSCredentialSource
  {
    let session: Section = profile["sso_session"].flatMap { sections["sso-session \($0)"] } ?? [:]
    guard let account: String = profile["sso_account_id"],
      let role: String = profile["sso_role_name"],
      let cacheKey: String = profile["sso_session"] ?? profile["sso_start_url"],
      let region: String = session["sso_region"] ?? profile["sso_region"],
      AWSSettings.isRegion(region)
    else {
      throw KeyServiceError(
        "the SSO settings of the AWS profile '\(name)' are incomplete: run 'aws configure sso'")
    }
    let digest: String = Insecure.SHA1.hash(data: Array(cacheKey.utf8)).hexadecimal
    return .singleSignOn(
      AWSSingleSignOn(
        profile: name, account: account, role: role,
        tokenFile: expanded("~/.aws/sso/cache/\(digest).json"),
        portal: endpoint(of: .sso, in: region), issuer: endpoint(of: .oidc, in: region)))
  }

  private func containerSource() throws(KeyServiceError) -> AWSCredentialSource? {
    let path: String? = environment["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"]
    guard
      let address: String = path.map({ "http://169.254.170.2/" + $0.trimmingPrefix("/") })
        ?? environment["AWS_CONTAINER_CREDENTIALS_FULL_URI"]
    else { return nil }
    let agents: [String] = ["169.254.170.2", "169.254.170.23", "fd00:ec2::23", "localhost", "::1"]
    guard let url: URL = URL(string: address), let host: String = url.host, url.user == nil,
      url.scheme == "https"
        || url.scheme == "http"
          && (agents.contains(host) || host.wholeMatch(of: /127(\.[0-9]{1,3}){3}/) != nil)
    else {
      throw KeyServiceError(
        "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, a loopback address, or the address of "
          + "the ECS or EKS agent")
    }
    return .container(
      url, token: environment["AWS_CONTAINER_AUTHORIZATION_TOKEN"],
      tokenFile: environment["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"])
  }

  private func instanceRoleSource() throws(KeyServiceError) -> AWSCredentialSource {
    guard environment["AWS_EC2_METADATA_DISABLED"]?.lowercased() != "true" else {
      throw KeyServiceError(
        "the EC2 instance role can't be used: AWS_EC2_METADATA_DISABLED is true")
    }
    let mode: String? =
      environment["AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"]
      ?? profile["ec2_metadata_service_endpoint_mode"]
    let address: String =
      environment["AWS_EC2_METADATA_SERVICE_ENDPOINT"] ?? profile["ec2_metadata_service_endpoint"]
      ?? (mode?.lowercased() == "ipv6" ? "http://[fd00:ec2::254]" : "http://169.254.169.254")
    guard let url: URL = URL(string: address), url.host != nil, url.user == nil,
      ["http", "https"].contains(url.scheme)
    else { throw KeyServiceError("AWS_EC2_METADATA_SERVICE_ENDPOINT is not an HTTP URL") }
    return .instanceRole(url)
  }

  // MARK: - Files

  private func expanded(_ path: String) -> String {
    guard path.hasPrefix("~/"), let home: String = environment["HOME"] else { return path }
    return home + path.dropFirst()
  }

  /// Returns the sections of a file in their order; none if it doesn't exist.
  private mutating func read(_ name: String, variable: String) -> [(String, Section)] {
    let path: String = expanded(environment[variable] ?? "~/.aws/\(name)")
    guard FileStatus(resolving: path) != nil else { return [] }
    do {
      return AWSConfiguration.parse(try PrivateFile.read(path))
    } catch {
      fileProblem = error
      return []
    }
  }

  /// Parses AWS's INI dialect. A setting that is indented below `s3 =` gets the name `s3.NAME`.
  private static func parse(_ text: String) -> [(String, Section)] {
    var sections: [(String, Section)] = []
    var parent: (name: String, indent: Int)?
    for line in text.split(whereSeparator: \.isNewline) {
      let content: String = line.trimmingCharacters(in: .whitespaces)
      if content.hasPrefix("["), let end: String.Index = content.firstIndex(of: "]") {
        let words: [Substring] = content[..<end].dropFirst().filter { $0 != "\"" && $0 != "'" }
          .split(whereSeparator: \.isWhitespace)
        sections.append((words.joined(separator: " "), [:]))
        parent = nil
        continue
      }
      guard !sections.isEmpty, !content.hasPrefix("#"), !content.hasPrefix(";"),
        let equals: String.Index = content.firstIndex(of: "=")
      else { continue }
      let indent: Int = line.prefix(while: \.isWhitespace).count
      var name: String = content[..<equals].trimmingCharacters(in: .whitespaces).lowercased()
      var value: Substring = content[equals...].dropFirst()
      if name != "credential_process", let comment = value.firstRange(of: /\s[#;]/) {
        value = value[..<comment.lowerBound]
      }
      let setting: String = value.trimmingCharacters(in: .whitespaces)
      if let parent, indent > parent.indent {
        name = "\(parent.name).\(name)"
      } else {
        parent = setting.isEmpty ? (name, indent) : nil
      }
      sections[sections.count - 1].1[name] = setting.isEmpty ? nil : setting
    }
    return sections
  }
}
