import Crypto
import NIOHTTP1
import RecordModel

extension ProcessIdentity {
  /// Reads `Configsync-Process` and `Configsync-Worker`; nil without the first.
  init?(in headers: HTTPHeaders, instance: String) {
    guard let id: Int64 = Self.id(in: headers.first(name: "configsync-process"), of: instance)
    else { return nil }
    self.init(id: id, isWorker: headers.contains(name: "configsync-worker"))
  }

  /// Returns the ID of a worker's server; nil if it doesn't know that.
  static func server(in headers: HTTPHeaders, instance: String) -> Int64? {
    id(in: headers["configsync-worker"].first { $0 != "true" }, of: instance)
  }

  /// Returns the ID of one of the process's followers, which is the same at all relays.
  func follower(named instance: String, of subject: String) -> Int64 {
    Self.id(of: [String(id), instance, subject])
  }

  /// Followers with different names belong to different instances, so each ID is mixed with the name.
  private static func id(in header: String?, of instance: String) -> Int64? {
    guard let header, !header.isEmpty else { return nil }
    let name: String = ConsumerRecord(instance: instance, prefix: "").stableName
    return id(of: [header, String(name.withoutFollowerNumber)])
  }

  private static func id(of parts: [String]) -> Int64 {
    let digest: SHA256.Digest = SHA256.hash(data: Array(parts.joined(separator: "\n").utf8))
    return digest.prefix(8).reduce(0) { $0 << 8 | Int64($1) } & .max
  }
}

extension StringProtocol {
  /// The name without the `#2` by which a library numbers the further followers of one prefix.
  var withoutFollowerNumber: SubSequence { prefix { $0 != "#" } }
}
