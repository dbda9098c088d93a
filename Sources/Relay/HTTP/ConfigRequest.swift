import ConfigModel
import ConfigSyncClient
import Foundation
import GRPCServer
import NIOHTTP1
import TextCoding

/// An HTTP error of `/config/v1`.
struct ConfigProblem: Error, Sendable, Equatable {
  var status: HTTPResponseStatus
  var message: String

  init(_ status: HTTPResponseStatus, _ message: String) {
    self.status = status
    self.message = message
  }

  init(_ status: GRPCStatus) {
    let message: String = status.detail ?? status.message
    switch status.code {
    case .permissionDenied: self.init(.forbidden, message)
    case .unauthenticated: self.init(.unauthorized, message)
    case .invalidArgument:
      self.init(
        .unauthorized, status.detail ?? "the request needs a token or the certificate of a user")
    default: self.init(.serviceUnavailable, message)
    }
  }
}

/// A request to `/config/v1/PREFIX`.
struct ConfigRequest: Sendable {
  static let root: String = "/config/v1/"

  /// The prefix, with a final slash.
  let folder: String
  let wait: Duration
  let credential: Credential
  /// Nil if the client takes no part in `status`, `wait` and rollouts.
  let instance: String?
  let labels: [String: String]
  /// The versions in `If-None-Match`. A cache may list several.
  let knownVersions: [String]
  let verdict: PollingInstance.Verdict

  /// - Precondition: the path begins with `root`.
  init(_ request: HTTPRequest) throws(ConfigProblem) {
    let headers: HTTPHeaders = request.headers
    guard
      let path: String = String(request.path.dropFirst(ConfigRequest.root.count - 1))
        .removingPercentEncoding
    else { throw ConfigProblem(.badRequest, "the path is not percent-encoded UTF-8") }
    folder = ConfigKeys.folder(path)
    wait = try ConfigRequest.wait(in: request.query)
    let token: String? = headers.first(name: "authorization").map { value in
      value.lowercased().hasPrefix("bearer ") ? String(value.dropFirst("bearer ".count)) : value
    }
    credential = Credential(token: token, peer: request.peer)
    instance = headers.first(name: "configsync-instance").map { oneLine($0) }
    guard instance.map({ (1...RelayLimits.nameBytes).contains($0.utf8.count) }) != false else {
      throw ConfigProblem(
        .badRequest, "Configsync-Instance must have 1 to \(RelayLimits.nameBytes) bytes")
    }
    labels = try ConfigRequest.labels(in: headers["configsync-labels"].joined(separator: ","))
    knownVersions = headers[canonicalForm: "if-none-match"].compactMap {
      ConfigRequest.version(in: String($0))
    }
    let seen: String? = knownVersions.first
    let reason: String? = headers.first(name: "configsync-reason")
    verdict = PollingInstance.Verdict(
      seen: seen, using: headers.first(name: "configsync-using").map(ConfigRequest.version) ?? seen,
      reason: reason.map { $0.removingPercentEncoding ?? $0 })
  }

  private static func wait(in query: String) throws(ConfigProblem) -> Duration {
    var wait: Duration = .zero
    for item in query.split(separator: "&") {
      let parts: [Substring] = item.split(
        separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      // A misspelt name would turn a long poll into a busy loop.
      guard parts.count == 2, parts[0] == "wait", let time = Duration(text: String(parts[1])),
        time >= .zero
      else {
        throw ConfigProblem(
          .badRequest, "the only parameter is wait, with a duration such as wait=60s")
      }
      wait = min(time, RelayLimits.longestWait)
    }
    return wait
  }

  private static func labels(in header: String) throws(ConfigProblem) -> [String: String] {
    guard header.utf8.count <= RelayLimits.labelBytes else {
      throw ConfigProblem(.badRequest, "Configsync-Labels exceeds \(RelayLimits.labelBytes) bytes")
    }
    var labels: [String: String] = [:]
    for item in header.split(separator: ",") {
      let parts: [String] = item.split(separator: "=", maxSplits: 1)
        .map { $0.trimmingCharacters(in: .whitespaces) }
      guard parts.count == 2, !parts.contains(""),
        labels.updateValue(parts[1], forKey: parts[0]) == nil
      else {
        throw ConfigProblem(.badRequest, "Configsync-Labels must be like zone=a,rack=2")
      }
    }
    return labels
  }

  /// Returns the hash in an ETag. A proxy that compresses the body makes the ETag weak, or adds a suffix.
  private static func version(in header: String?) -> String? {
    guard let header, !header.isEmpty else { return nil }
    return String(
      header.trimmingPrefix("W/").trimmingPrefix("\"").prefix { $0 != "\"" && $0 != "-" })
  }
}
