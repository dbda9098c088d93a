import CCrypt
import Cluster
import Dispatch
import Foundation
import GRPCServer
import Synchronization

/// The hashing of passwords with bcrypt, which is slow on purpose and has two threads of its own.
final class Passwords: Sendable {
  /// Calls that each thread may have at a time. Further ones get `ClusterError.overloaded`.
  private static let waiting = 100
  /// Longest password in bytes; bcrypt ignores what follows.
  static let longest = 72

  private let cost: Int
  /// The threads for logins and for new passwords. They are separate, so that a flood of logins
  /// does not delay administrators.
  private let logins = Lane(queue: DispatchQueue(label: "configsync.logins"))
  private let changes = Lane(queue: DispatchQueue(label: "configsync.passwords"))

  private final class Lane: Sendable {
    let queue: DispatchQueue
    let waiting = Mutex(0)
    init(queue: DispatchQueue) { self.queue = queue }
  }

  /// - Parameter cost: the binary logarithm of the rounds, 4 to 31 (`--bcrypt-cost`).
  init(cost: Int) { self.cost = cost }

  /// Returns the hash of a new password.
  ///
  /// - Throws: `GRPCStatus` if the password is too long or holds a zero byte, because bcrypt
  ///   ignores the rest; `ClusterError.overloaded`.
  func hash(_ password: String) async throws -> String {
    guard password.utf8.count <= Passwords.longest, !password.utf8.contains(0) else {
      throw GRPCStatus(
        .invalidArgument,
        "etcdserver: a password is at most \(Passwords.longest) bytes and holds no zero byte")
    }
    let cost = cost
    let hash = try await onThread(of: changes) {
      Passwords.crypt(password, salt: Passwords.salt(cost: cost))
    }
    guard let hash else { throw GRPCStatus(.internalError, "etcdserver: bcrypt has failed") }
    return hash
  }

  /// Returns true if `hash` is that of the password. Without a hash this takes as long, so that the
  /// time does not reveal which users exist.
  ///
  /// - Parameter decoy: the hash that is computed in vain if `hash` is nil.
  /// - Throws: `ClusterError.overloaded`.
  func matches(_ password: String, _ hash: String?, decoy: String?) async throws -> Bool {
    let cost = cost
    return try await onThread(of: logins) {
      guard let salt = hash ?? decoy ?? Passwords.salt(cost: cost),
        let found = Passwords.crypt(password, salt: salt), let hash
      else { return false }
      guard password.utf8.count <= Passwords.longest, !password.utf8.contains(0) else {
        return false
      }
      return Passwords.isEqual(found, hash)
    }
  }

  private func onThread<Value: Sendable>(
    of lane: Lane, _ body: @escaping @Sendable () -> Value
  ) async throws -> Value {
    let mayWait = lane.waiting.withLock { waiting in
      guard waiting < Passwords.waiting else { return false }
      waiting += 1
      return true
    }
    guard mayWait else { throw ClusterError.overloaded }
    defer { lane.waiting.withLock { $0 -= 1 } }
    return await withCheckedContinuation { continuation in
      lane.queue.async { continuation.resume(returning: body()) }
    }
  }

  private static func salt(cost: Int) -> String? {
    let size = Int(CRYPT_GENSALT_OUTPUT_SIZE)
    return withUnsafeTemporaryAllocation(of: CChar.self, capacity: size) { output in
      // The library takes random bytes from the system if it is given none.
      crypt_gensalt_rn("$2b$", UInt(cost), nil, 0, output.baseAddress, Int32(size))
        .map { String(cString: $0) }
    }
  }

  /// Returns the hash; nil if the salt is malformed.
  private static func crypt(_ password: String, salt: String?) -> String? {
    guard let salt else { return nil }
    return withUnsafeTemporaryAllocation(of: crypt_data.self, capacity: 1) { data -> String? in
      guard let data = data.baseAddress else { return nil }
      memset(data, 0, MemoryLayout<crypt_data>.size)
      guard
        let found = crypt_rn(password, salt, data, Int32(MemoryLayout<crypt_data>.size))
      else { return nil }
      return String(cString: found)
    }
  }

  /// Compares two hashes in a time that depends only on their lengths.
  private static func isEqual(_ left: String, _ right: String) -> Bool {
    guard left.utf8.count == right.utf8.count else { return false }
    return zip(left.utf8, right.utf8).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
  }
}
