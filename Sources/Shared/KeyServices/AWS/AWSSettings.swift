import Foundation

/// The inputs that select AWS credentials and endpoints.
struct AWSSettings: Sendable, CustomReflectable {
  /// The environment variables that aren't empty.
  let environment: [String: String]
  /// The profile that a config file of configsync names. It overrides credentials in the environment.
  let profile: String?

  init(environment: [String: String], profile: String?) {
    self.environment = environment.filter { !$0.value.isEmpty }
    self.profile = profile
  }

  var customMirror: Mirror { Mirror(self, children: []) }

  /// The profile that the user has selected; nil for the default one, which need not exist.
  var selectedProfile: String? {
    profile ?? environment["AWS_PROFILE"] ?? environment["AWS_DEFAULT_PROFILE"]
  }

  /// The region of the environment or the profile; nil if neither has one.
  var defaultRegion: String? {
    environment["AWS_REGION"] ?? environment["AWS_DEFAULT_REGION"]
      ?? AWSConfiguration(self).profile["region"]
  }

  /// A region becomes a part of a host name, and may come from a repository.
  static func isRegion(_ text: String) -> Bool {
    text.wholeMatch(of: /[a-z]{2,4}(-[a-z]+)+-[0-9]+/) != nil
  }
}

/// The address of an AWS service in one region.
struct AWSEndpoint: Hashable, Sendable {
  enum Service: String {
    case kms, sts, sso
  }

  /// The domains of the partitions that don't use `amazonaws.com`, by the prefix of their regions.
  private static let domains: [(prefix: String, domain: String)] = [
    ("cn-", "amazonaws.com.cn"), ("eusc-", "amazonaws.eu"), ("us-iso-", "c2s.ic.gov"),
    ("us-isob-", "sc2s.sgov.gov"), ("eu-isoe-", "cloud.adc-e.uk"), ("us-isof-", "csp.hci.ic.gov"),
  ]

  let service: Service
  let region: String
  let address: String
  let authoritiesFile: String?

  /// - Parameter address: nil for the service's standard address.
  init(of service: Service, in region: String, address: String?, authoritiesFile: String?) {
    let domain: String =
      AWSEndpoint.domains.first { region.hasPrefix($0.prefix) }?.domain ?? "amazonaws.com"
    let host: String = service == .sso ? "portal.sso" : service.rawValue
    self.service = service
    self.region = region
    self.address = address ?? "https://\(host).\(region).\(domain)"
    self.authoritiesFile = authoritiesFile
  }

  func request(path: String = "") throws(KeyServiceError) -> ServiceRequest {
    let base: Substring = address.hasSuffix("/") ? address.dropLast() : address[...]
    var request: ServiceRequest = try ServiceRequest(
      to: "AWS \(service.rawValue.uppercased())", at: base + path)
    request.authoritiesFile = authoritiesFile
    return request
  }
}

/// The limits of AWS credentials.
enum AWSLimits {
  /// Time before their expiry at which credentials are refreshed, or half their lifetime if that is shorter.
  static let refreshMarginSeconds: TimeInterval = 300
  /// Time for which credentials without an expiry are cached.
  static let cacheSeconds: TimeInterval = 900
  /// Delay before the next refresh after a failed one, while the previous credentials are still valid.
  static let refreshRetrySeconds: TimeInterval = 15
  /// Time for which requests get the last error after credentials couldn't be fetched.
  static let failureSeconds: TimeInterval = 1
  /// Time for a `credential_process`. After it, the process is killed.
  static let processDeadline: Duration = .seconds(30)
  /// Roles in a chain of `source_profile`. A longer chain, and so a cycle, is an error.
  static let roleChain: Int = 8
}
