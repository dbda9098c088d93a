import Synchronization

/// Notices about ignored etcd settings. They are found before the server has a logger.
enum EtcdNotices {
  private static let found = Mutex<[String]>([])

  static func keep(_ notices: [String]) { found.withLock { $0 = notices } }
  static var all: [String] { found.withLock { $0 } }
}
