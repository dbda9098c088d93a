import HostProcess
import Synchronization

/// The environment of a program that runs on a user's behalf.
package enum ProgramEnvironment {
  private static let isTokenOwn = Atomic<Bool>(false)

  /// Notes that `CONFIGSYNC_TOKEN` is this process's login. Otherwise it is meant for a library in the program.
  package static func withholdToken() { isTokenOwn.store(true, ordering: .relaxed) }

  /// Returns this process's environment without the cluster login, plus `variables`.
  static func withoutLogin(adding variables: [String: String] = [:]) -> [String: String] {
    var environment: [String: String] = Inheritance.environment
    environment["CONFIGSYNC_USER"] = nil
    environment["CONFIGSYNC_PASSWORD"] = nil
    if isTokenOwn.load(ordering: .relaxed) { environment["CONFIGSYNC_TOKEN"] = nil }
    return environment.merging(variables) { $1 }
  }
}
