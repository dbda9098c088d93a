import Foundation

/// The limit of files and connections that this process may have open.
enum DescriptorLimit {
  /// Descriptors that clients can't use: for the log, the database and the other members, with a
  /// reserve.
  private static let reserved = 256

  /// Returns the number of descriptors that clients may use. Under a low limit they get half.
  static func forClients(of limit: Int) -> Int { limit - min(reserved, limit / 2) }

  /// Raises the limit as far as the system allows, and returns it.
  static func raise() -> Int {
    var limit = rlimit()
    guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return 1024 }
    let soft = limit.rlim_cur
    limit.rlim_cur = limit.rlim_max
    guard setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else {
      return Int(clamping: soft)
    }
    return Int(clamping: limit.rlim_cur)
  }
}
