import Identity
import Logging
import RecordModel
import Store
import Synchronization
import TextCoding

/// Logs the problems of a relay's clients at a limited rate, and counts those that it refuses at a limit.
final class ClientLog: Sendable {
  /// A limit, by the flag that raises it.
  enum Limit: String, CaseIterable, Sendable {
    case connections = "max-client-connections"
    case waitingRequests = "max-waiting-requests"
  }

  private let logger: Logger
  private let limiter: LogLimiter = LogLimiter()
  private let counts: Mutex<[Limit: Int]> = Mutex([:])

  private let secretReads = Mutex<Set<[String]>>([])

  init(logger: Logger) { self.logger = logger }

  func count(of limit: Limit) -> Int { counts.withLock { $0[limit] ?? 0 } }

  /// Logs a read that the replica could answer if it had a wider prefix.
  func noteWideRead(of keys: String) {
    limiter.log(
      "a client reads beyond --prefix, so the replica can't answer it", key: keys,
      metadata: ["keys": "\(oneLine(keys))"], to: logger)
  }

  func noteClippedRead(of keys: String) {
    limiter.log(
      "a Consul client reads beyond --prefix, and gets only the keys that the relay follows",
      key: keys,
      metadata: ["keys": "\(oneLine(keys))"], to: logger)
  }

  func noteDenial(of path: String, because reason: String) {
    limiter.log(
      "denied a Consul read", key: path,
      metadata: ["path": "\(oneLine(path))", "reason": "\(reason)"], to: logger)
  }

  /// Logs an instance that polls over HTTP without the permission to have a record.
  func noteUnreported(user: String, of folder: String) {
    let records: String = ReservedKeys.consumers(of: folder)
    limiter.log(
      "an instance is missing from 'status' and 'wait', because its user may not write its record",
      key: user + records, metadata: ["user": "\(user)", "prefix": "\(oneLine(records))"],
      to: logger)
  }

  func noteGuessedTypes(of folder: String) {
    limiter.log(
      "types are guessed, because the relay's user may not read the type marks", key: folder,
      metadata: ["fix": "grant it read on \(oneLine(TypeMark.prefix + folder))"], to: logger)
  }

  /// Logs that a user got the secrets in a range, once until `forgetSecretReads`.
  func noteSecretRead(of range: KeyRange, by user: String) {
    let keys: String = KeyRangeText.describe(key: range.wire.start, end: range.wire.end)
    let isNew: Bool = secretReads.withLock {
      $0.count >= RelayLimits.secretReads || $0.insert([user, keys]).inserted
    }
    guard isNew else { return }
    logger.info(
      "served secrets",
      metadata: [
        "user": "\(user.isEmpty ? "(unidentified)" : oneLine(user))", "keys": "\(oneLine(keys))",
      ])
  }

  func forgetSecretReads() { secretReads.withLock { $0 = [] } }

  /// Returns the message for the client.
  @discardableResult
  func refuse(at limit: Limit) -> String {
    counts.withLock { $0[limit, default: 0] += 1 }
    let message: String = "the relay has reached --\(limit.rawValue): raise it, or add a relay"
    limiter.log(
      "refused a client", key: limit.rawValue, metadata: ["reason": "\(message)"], to: logger)
    return message
  }
}
