// The audit log: one JSON object a line, with sorted keys. `previous` is the SHA-256 of the line before,
// without its line break, in hexadecimal digits; it is empty in the first line of all. Whoever changes or
// removes a line has to change all later ones.

import Crypto
import Dispatch
package import Foundation
import Synchronization
import TextCoding

package enum AuditLimits {
  /// Size at which the file is renamed to `FILE.1`, and a new one begins.
  package static let fileBytes = 64 << 20
  /// Older files that are kept, `FILE.1` the newest of them.
  package static let files = 9
  /// Entries that wait for the disk. Above it entries are dropped, and the next line tells how many.
  static let waiting = 10_000
  /// The size at which a name is cut off.
  static let nameBytes = 256
  /// The keys of a transaction that are named, of its compares and of its operations.
  static let keys = 4
  /// The changes of users and roles that are named of a commit.
  static let changes = 8
  /// Limit of the requests that were not done and are written in a second, so that a flood of them does
  /// not push older lines out. Further ones are dropped, and the next line tells how many.
  static let refusalsASecond = 20
}

/// An entry of the audit log. It has no values, and no secrets.
struct AuditEntry: Encodable, Sendable {
  enum Outcome: String, Encodable, Sendable {
    case done
    /// The caller may not do this, or has not proven who it is.
    case refused
    /// The request had another error.
    case failed
  }

  var time: String
  /// The user, by token or certificate; nil if there is none.
  var user: String?
  /// The address of the client; nil for a Unix socket.
  var address: String?
  /// The method, as `etcdserverpb.Auth/UserAdd`.
  var method: String
  var outcome: Outcome
  /// The error of a request that was not done.
  var reason: String?
  /// The revision of the store after the request.
  var revision: Int64
  /// Names that the request holds, such as those of a user, a role or a key.
  var about: [String: String]
  /// Entries before this one that were dropped; nil if there are none.
  var dropped: Int?
  var previous = ""
}

/// A file of entries, each of which has the hash of the one before.
package final class AuditLog: Sendable {
  private struct State {
    var waiting: [AuditEntry] = []
    var dropped = 0
    var second: Int64 = 0
    var refusals = 0
    var isScheduled = false
    var hasFailed = false
  }

  private let path: String
  private let fileBytes: Int
  private let state = Mutex(State())
  /// Guards the file and the hash of its last line.
  private let queue = DispatchQueue(label: "configsync.audit")
  private let previous: Mutex<String>
  private let failed: @Sendable (any Error) -> Void

  /// - Parameter failed: gets the first error of the file. Requests go on without the log.
  /// - Throws: an error if the file can't be read or written.
  package init(
    _ path: String, fileBytes: Int = AuditLimits.fileBytes,
    failed: @escaping @Sendable (any Error) -> Void
  ) throws {
    (self.path, self.fileBytes, self.failed) = (path, fileBytes, failed)
    // A power loss can leave half a line.
    let isCut = try AuditLog.removeHalfLine(of: path)
    previous = Mutex(try AuditLog.lastHash(of: path) ?? AuditLog.lastHash(of: path + ".1") ?? "")
    try AuditLog.append(Data(), to: path)
    if isCut { state.withLock { $0.dropped = 1 } }
  }

  /// Adds an entry. The call does not wait for the disk.
  func add(_ entry: AuditEntry, at second: Int64) {
    let mustSchedule = state.withLock { state in
      if state.second != second { (state.second, state.refusals) = (second, 0) }
      if entry.outcome != .done { state.refusals += 1 }
      guard state.waiting.count < AuditLimits.waiting,
        entry.outcome == .done || state.refusals <= AuditLimits.refusalsASecond
      else {
        state.dropped += 1
        return false
      }
      var entry = entry
      if state.dropped > 0 { (entry.dropped, state.dropped) = (state.dropped, 0) }
      state.waiting.append(entry)
      defer { state.isScheduled = true }
      return !state.isScheduled
    }
    if mustSchedule { queue.async { self.writeWaiting() } }
  }

  /// Returns once all entries are written that were added before.
  package func flush() { queue.sync { writeWaiting() } }

  private func writeWaiting() {
    let entries = state.withLock { state in
      defer { (state.waiting, state.isScheduled) = ([], false) }
      return state.waiting
    }
    guard !entries.isEmpty else { return }
    do {
      try previous.withLock { previous in
        var (bytes, last) = (Data(), previous)
        for entry in entries {
          var entry = entry
          entry.previous = last
          let line = try AuditLog.encoder.encode(entry)
          last = AuditLog.hash(line)
          bytes += line + [UInt8(ascii: "\n")]
        }
        try rotateIfLarge()
        try AuditLog.append(bytes, to: path)
        previous = last
      }
      state.withLock { $0.hasFailed = false }
    } catch {
      // The entries are lost, and the next line says so.
      let isFirst = state.withLock { state in
        state.dropped += entries.count
        defer { state.hasFailed = true }
        return !state.hasFailed
      }
      if isFirst { failed(error) }
    }
  }

  private static let encoder: JSONEncoder = {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    return encoder
  }()

  package static func hash(_ line: some DataProtocol) -> String {
    SHA256.hash(data: line).hexadecimal
  }

  // MARK: - The file

  /// Appends to a file, which is created for its owner alone.
  private static func append(_ bytes: Data, to path: String) throws {
    let descriptor = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw AuditFileError(path, errno) }
    let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    let end = try file.seekToEnd()
    do {
      try file.write(contentsOf: bytes)
      if !bytes.isEmpty { try file.synchronize() }
    } catch {
      // Half a line would break the chain for good.
      try file.truncate(atOffset: end)
      throw error
    }
  }

  private func rotateIfLarge() throws {
    // A program such as logrotate may have moved the file away.
    let found = try? FileManager.default.attributesOfItem(atPath: path)
    let size = found?[.size] as? Int ?? 0
    guard size >= fileBytes else { return }
    for number in (1..<AuditLimits.files).reversed()
    where FileManager.default.fileExists(atPath: "\(path).\(number)") {
      try AuditLog.rename("\(path).\(number)", to: "\(path).\(number + 1)")
    }
    try AuditLog.rename(path, to: path + ".1")
  }

  private static func rename(_ old: String, to new: String) throws {
    guard Foundation.rename(old, new) == 0 else { throw AuditFileError(new, errno) }
  }

  /// - Returns: true if the last line had no end, and was removed.
  private static func removeHalfLine(of path: String) throws -> Bool {
    guard let file = FileHandle(forUpdatingAtPath: path) else { return false }
    defer { try? file.close() }
    let bytes = try Data(contentsOf: URL(fileURLWithPath: path), options: .mappedIfSafe)
    guard let last = bytes.last, last != UInt8(ascii: "\n") else { return false }
    let end = bytes.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0
    try file.truncate(atOffset: UInt64(end))
    return true
  }

  /// Returns the hash of the last line; nil if there is no file, or an empty one.
  ///
  /// - Complexity: O(*n*) in the file.
  private static func lastHash(of path: String) throws -> String? {
    guard FileManager.default.fileExists(atPath: path) else { return nil }
    let bytes = try Data(contentsOf: URL(fileURLWithPath: path), options: .mappedIfSafe)
    return bytes.split(separator: UInt8(ascii: "\n")).last.map { hash($0) }
  }
}

/// An error of the audit log's file.
struct AuditFileError: Error, CustomStringConvertible {
  let description: String

  init(_ path: String, _ code: Int32) {
    description = "'\(path)': \(String(cString: strerror(code)))"
  }
}
