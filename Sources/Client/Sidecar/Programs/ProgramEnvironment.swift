import HostProcess

/// The environment of a program that runs on a user's behalf.
enum ProgramEnvironment {
  /// Returns this process's environment without the cluster login, plus `variables`.
  static func withoutLogin(adding variables: [String: String] = [:]) -> [String: String] {
    var environment: [String: String] = Inheritance.environment
    environment["CONFIGSYNC_USER"] = nil
    environment["CONFIGSYNC_PASSWORD"] = nil
    return environment.merging(variables) { $1 }
  }
}
