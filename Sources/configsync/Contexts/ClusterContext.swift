/// The endpoints of a cluster and the credentials for it, saved under a name in `ContextFile`.
///
/// A context holds paths, never secrets. An empty string is an unset field.
struct ClusterContext: Hashable, Sendable {
  var endpoints: [String]
  var caFile: String = ""
  var certFile: String = ""
  var keyFile: String = ""
  var user: String = ""
  var passwordFile: String = ""
  var tokenFile: String = ""
  var insecureSkipTlsVerify: Bool = false
  /// The name that the clusters of one repository share.
  var group: String = ""

  /// The fields that name a file, with their keys in the contexts file.
  static var fileFields: [(key: String, field: WritableKeyPath<ClusterContext, String>)] {
    [
      ("caFile", \.caFile), ("certFile", \.certFile), ("keyFile", \.keyFile),
      ("passwordFile", \.passwordFile), ("tokenFile", \.tokenFile),
    ]
  }

  /// All keys of a context in the contexts file.
  static let keys: [String] =
    ["endpoints", "group", "user", "insecureSkipTlsVerify"] + fileFields.map(\.key)

  static let nameRule: String =
    "must start with a letter or digit, and have at most 128 letters, digits and . _ - @ : /"

  static func isValid(name: String) -> Bool {
    name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._@:\/-]{0,127}/) != nil
  }

  /// The reason why the fields can't be used together; nil if they can. It quotes no value.
  var problem: String? {
    if endpoints.isEmpty { return "a context needs at least one endpoint" }
    if !endpoints.allSatisfy(ClusterContext.isEndpoint) {
      return "an endpoint must be a URL such as https://host:2379, without a user or password"
    }
    if !group.isEmpty, !Self.isValid(name: group) { return "a group's name \(Self.nameRule)" }
    if user.contains(":") { return "a context can't store a password: use a password file" }
    if certFile.isEmpty != keyFile.isEmpty { return "a client certificate needs its private key" }
    if user.isEmpty, !passwordFile.isEmpty { return "a password file needs a user" }
    if !user.isEmpty, !tokenFile.isEmpty { return "a context has a user or a token file, not both" }
    return nil
  }

  private static func isEndpoint(_ text: String) -> Bool {
    text.wholeMatch(of: /(?:[a-z]+:\/\/)?[A-Za-z0-9._~%:\[\]\/-]+/) != nil
  }
}
