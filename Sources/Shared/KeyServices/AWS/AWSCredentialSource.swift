import Foundation
import HostProcess
import TextCoding

/// An IAM role to assume.
struct AWSRole: Hashable, Sendable {
  var arn: String
  var sessionName: String?
  var externalID: String?
  var seconds: String?
}

/// A role of IAM Identity Center, and the token that `aws sso login` has cached for it.
struct AWSSingleSignOn: Hashable, Sendable {
  var profile: String
  var account: String
  var role: String
  var tokenFile: String
  var portal: AWSEndpoint
  var issuer: AWSEndpoint
}

/// A source of AWS credentials. Token files are read for each fetch, since Kubernetes rotates them.
indirect enum AWSCredentialSource: Hashable, Sendable, CustomReflectable {
  case keys(AWSCredentials)
  case webIdentity(AWSRole, tokenFile: String)
  case role(AWSRole, source: AWSCredentialSource)
  case process(command: String, profile: String)
  case singleSignOn(AWSSingleSignOn)
  case container(URL, token: String?, tokenFile: String?)
  case instanceRole(URL)

  var customMirror: Mirror { Mirror(self, children: []) }

  func fetch(tokenService: AWSEndpoint) async throws(KeyServiceError) -> AWSCredentials {
    switch self {
    case .keys(let credentials): return credentials
    case .webIdentity(let role, let tokenFile):
      let request: ServiceRequest = try role.request(
        action: "AssumeRoleWithWebIdentity",
        field: ("WebIdentityToken", try PrivateFile.word(in: tokenFile)), to: tokenService)
      return try role.credentials(in: await KeyServiceRuntime.current.sendWithRetries(request))
    case .role(let role, let source):
      let request: ServiceRequest = try role.request(
        action: "AssumeRole", field: ("ExternalId", role.externalID), to: tokenService)
      let session: AWSSession = .shared(.init(source: source, tokenService: tokenService))
      return try role.credentials(
        in: await session.send(request, service: .sts, region: tokenService.region))
    case .process(let command, let profile):
      return try await Self.run(command, of: profile)
    case .singleSignOn(let settings): return try await settings.credentials()
    case .container(let url, let token, let tokenFile):
      var request: ServiceRequest = ServiceRequest(to: "the container credential endpoint", at: url)
      request.headers["Authorization"] = try tokenFile.map(PrivateFile.headerValue) ?? token
      return try Self.credentials(in: await Self.body(of: request), from: request.service)
    case .instanceRole(let url): return try await Self.instanceCredentials(at: url)
    }
  }

  /// Uses IMDSv2 only, which requires a session token.
  private static func instanceCredentials(at url: URL) async throws(KeyServiceError)
    -> AWSCredentials
  {
    let service: String = "the EC2 instance metadata service"
    var login: ServiceRequest = ServiceRequest(
      to: service, at: url.appending(path: "latest/api/token"))
    login.method = "PUT"
    login.body = Data()
    login.headers = ["X-aws-ec2-metadata-token-ttl-seconds": "60"]
    let headers: [String: String] = [
      "X-aws-ec2-metadata-token": firstLine(of: try await body(of: login))
    ]
    let roles: URL = url.appending(path: "latest/meta-data/iam/security-credentials/")
    var listing: ServiceRequest = ServiceRequest(to: service, at: roles)
    listing.headers = headers
    let role: String = firstLine(of: try await body(of: listing))
    var request: ServiceRequest = ServiceRequest(to: service, at: roles.appending(component: role))
    request.headers = headers
    return try credentials(in: await body(of: request), from: service)
  }

  private static func firstLine(of body: Data) -> String {
    String(String(decoding: body, as: UTF8.self).prefix { !$0.isNewline })
  }

  private static func body(of request: ServiceRequest) async throws(KeyServiceError) -> Data {
    let response: ServiceResponse = try await KeyServiceRuntime.current.sendWithRetries(request)
    guard response.status == 200 else {
      throw response.failure(
        response.status == 404 ? "no IAM role is attached" : "it provides no credentials")
    }
    return response.body
  }

  /// The command and its output may contain secrets, so errors name only the profile.
  private static func run(_ command: String, of profile: String)
    async throws(KeyServiceError) -> AWSCredentials
  {
    let name: String = "the credential_process of the AWS profile '\(profile)'"
    var options: ChildProcess.Options = ChildProcess.Options()
    options.group = .session
    options.input = .null
    let output: ProgramOutput? = await withTaskGroup(of: ProgramOutput?.self) { [options] group in
      group.addTask {
        try? await ChildProcess.output(
          of: ["/bin/sh", "-c", command], options: options, limit: KeyServiceLimits.bytes)
      }
      group.addTask {
        // The sleep is cancelled when the process exits.
        try? await Task.sleep(for: AWSLimits.processDeadline)
        return nil
      }
      defer { group.cancelAll() }
      return await group.next() ?? nil
    }
    guard let output else {
      throw KeyServiceError("\(name) timed out, or wrote too much output", isTransient: true)
    }
    guard output.status == 0 else {
      throw KeyServiceError("\(name) exited with \(output.status): run it manually to see why")
    }
    return try credentials(in: Data(output.standardOutput), from: name)
  }

  /// Parses the JSON of a process, a container endpoint or the instance metadata service.
  private static func credentials(in json: Data, from origin: String) throws(KeyServiceError)
    -> AWSCredentials
  {
    let fields: [String: String] = RawJSON(json)?.members?.compactMapValues(\.text) ?? [:]
    guard
      var credentials: AWSCredentials = AWSCredentials(
        id: fields["AccessKeyId"], secret: fields["SecretAccessKey"],
        sessionToken: fields["SessionToken"] ?? fields["Token"])
    else {
      throw KeyServiceError("\(origin) returned no JSON with AccessKeyId and SecretAccessKey")
    }
    credentials.expiry = fields["Expiration"].flatMap(Date.init(awsTimestamp:))
    return credentials
  }
}

extension AWSRole {
  fileprivate func request(
    action: String, field: (name: String, value: String?), to tokenService: AWSEndpoint
  ) throws(KeyServiceError) -> ServiceRequest {
    let fields: [(name: String, value: String?)] = [
      ("Action", action), ("Version", "2011-06-15"), ("RoleArn", arn),
      ("RoleSessionName", sessionName ?? "configsync"), ("DurationSeconds", seconds), field,
    ]
    let pairs: [String] = fields.compactMap { name, value in
      value.map { "\(name)=\($0.asURLComponent)" }
    }
    var request: ServiceRequest = try tokenService.request()
    request.headers = ["content-type": "application/x-www-form-urlencoded"]
    request.body = Data(pairs.joined(separator: "&").utf8)
    return request
  }

  fileprivate func credentials(in response: ServiceResponse) throws(KeyServiceError)
    -> AWSCredentials
  {
    let xml: String = String(decoding: response.body, as: UTF8.self)
    func element(_ name: String) -> String? {
      xml.firstRange(of: "<\(name)>").map {
        xml[$0.upperBound...].prefix { $0 != "<" }.trimmingCharacters(in: .whitespacesAndNewlines)
      }
    }
    guard response.status == 200,
      var credentials: AWSCredentials = AWSCredentials(
        id: element("AccessKeyId"), secret: element("SecretAccessKey"),
        sessionToken: element("SessionToken"))
    else { throw response.failure("\(response.awsErrorCode ?? "an error") for the role '\(arn)'") }
    credentials.expiry = element("Expiration").flatMap(Date.init(awsTimestamp:))
    return credentials
  }
}

extension AWSSingleSignOn {
  private struct Output: Decodable {
    struct Content: Decodable {
      var accessKeyId: String
      var secretAccessKey: String
      var sessionToken: String
      /// Milliseconds since 1970.
      var expiration: Double
    }
    var roleCredentials: Content
  }

  fileprivate func credentials() async throws(KeyServiceError) -> AWSCredentials {
    var request: ServiceRequest = try portal.request(
      path: "/federation/credentials?account_id=\(account.asURLComponent)"
        + "&role_name=\(role.asURLComponent)")
    request.headers = ["x-amz-sso_bearer_token": try await accessToken()]
    let response: ServiceResponse = try await KeyServiceRuntime.current.sendWithRetries(request)
    guard response.status == 200 else {
      throw response.failure("no credentials for the role '\(role)': \(loginHint)")
    }
    let content: Output.Content = try response.decoded(as: Output.self).roleCredentials
    guard
      var credentials: AWSCredentials = AWSCredentials(
        id: content.accessKeyId, secret: content.secretAccessKey, sessionToken: content.sessionToken
      )
    else { throw response.failure("the credentials are empty") }
    credentials.expiry = Date(timeIntervalSince1970: content.expiration / 1_000)
    return credentials
  }
}

extension Date {
  /// Parses RFC 3339, and the suffix `UTC` that older versions of AWS's CLI write.
  init?(awsTimestamp text: String) {
    let plain: String = text.replacing(/\.[0-9]+/, with: "").replacing("UTC", with: "Z")
    guard let date: Date = try? Date(plain, strategy: .iso8601) else { return nil }
    self = date
  }
}
