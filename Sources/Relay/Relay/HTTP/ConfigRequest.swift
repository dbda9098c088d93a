import ConfigSyncClient
import Foundation
import GRPCServer
import Identity
import NIOHTTP1
import RecordModel
import RelayCore
import TextCoding

/// An error of the HTTP APIs.
struct ConfigProblem: Error, Sendable, Equatable, CustomStringConvertible {
  static let forbiddenSecrets = ConfigProblem(
    .forbidden,
    "the prefix has secrets, which this user may not read: give it a role with 'as: service' in access.yaml"
  )

  var status: HTTPResponseStatus
  var message: String

  var description: String { message }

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

  /// The parameters in the URL.
  struct Query: Sendable {
    var wait: Duration = .zero
    /// True if the path is one key, whose bytes are the body.
    var isRaw: Bool = false
    var minRevision: Int64 = 0
    var maxStale: Duration?

    init(_ text: String) throws(ConfigProblem) {
      for (name, value) in QueryParameters(text).all {
        switch (name, Duration(text: value), Int64(value)) {
        case ("wait", let time?, _) where time >= .zero: wait = RelayLimits.wait(for: time)
        case ("maxStale", let time?, _) where time >= .zero: maxStale = time
        case ("minRevision", _, let revision?) where revision >= 0: minRevision = revision
        case ("raw", _, _) where value.isEmpty || value == "true": isRaw = true
        // A misspelled name would turn a long poll into a busy loop.
        default:
          throw ConfigProblem(
            .badRequest, "the parameters are like wait=60s, maxStale=5m, minRevision=42 and raw")
        }
      }

    }
  }

  /// The prefix with a final slash, or the key of a raw request.
  let subject: String
  let query: Query
  let caller: HTTPCaller
  /// The ID that a candidate's ETag has given to the client's process.
  let process: Int64?
  let held: Delivery.Held
  let farewell: ReportTable.Farewell
  /// Nil if the client takes no part in `status`, `wait` and rollouts.
  let instance: String?
  /// The process ID whose draw the instance shares, so that a server's master and workers are canaries together.
  let parent: UInt32?
  /// The other prefixes of the client's process.
  let siblings: [String]
  let labels: [String: String]
  let traits: InstanceTraits
  /// True if the response should name the commit of its version.
  let wantsCommit: Bool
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
    query = try Query(request.query)
    guard !query.isRaw || path != ConfigKeys.folder(path) else {
      throw ConfigProblem(.badRequest, "raw needs the path of a key, without a final slash")
    }
    subject = query.isRaw ? path : ConfigKeys.folder(path)
    caller = HTTPCaller(of: request)
    farewell = headers.first(name: "configsync-exit")?.lowercased() == "failure" ? .crash : .exit

    instance = (headers.first(name: "configsync-job") ?? headers.first(name: "configsync-instance"))
      .map { oneLine($0) }
    guard instance.map({ (1...RelayLimits.nameBytes).contains($0.utf8.count) }) != false else {
      throw ConfigProblem(
        .badRequest, "Configsync-Instance must have 1 to \(RelayLimits.nameBytes) bytes")
    }
    parent = headers.first(name: "configsync-parent").flatMap { UInt32($0) }
    traits = try InstanceTraits(of: request, instance: instance, parent: parent)
    siblings = headers[canonicalForm: "configsync-prefixes"].prefix(RelayLimits.siblings)
      .compactMap { $0.removingPercentEncoding.map(ConfigKeys.folder) }
    wantsCommit = headers[canonicalForm: "prefer"].contains("commit")
    labels = try ConfigRequest.labels(in: headers["configsync-labels"].joined(separator: ","))
    // A caching proxy drops If-None-Match.
    let tags: [Substring] =
      ["configsync-seen", "if-none-match", "configsync-using"].lazy
      .map { headers[canonicalForm: $0].filter { !$0.isEmpty } }.first { !$0.isEmpty } ?? []
    knownVersions = tags.compactMap { ConfigRequest.version(in: String($0)) }
    process =
      tags.first?.split { $0 == "-" || $0 == "\"" }.lazy.filter { $0.hasPrefix("p") }.compactMap {
        Int64($0.dropFirst())
      }.first
    held =
      headers.first(name: "configsync-revision").flatMap { Int64($0) }.map { .revision($0) }
      ?? (tags.isEmpty ? .nothing : .unknownAge)
    let seen: String? = knownVersions.first
    let reason: String? = headers.first(name: "configsync-reason")
    verdict = PollingInstance.Verdict(
      seen: seen, using: headers.first(name: "configsync-using").map(ConfigRequest.version) ?? seen,
      reason: reason.map { $0.removingPercentEncoding ?? $0 })
  }

  /// The prefix of the instance's record and selection.
  var folder: String { ConfigKeys.folder(subject) }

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

extension InstanceTraits {
  fileprivate init(of request: HTTPRequest, instance: String?, parent process: UInt32?)
    throws(ConfigProblem)
  {
    self.init()
    program = request.headers.first(name: "configsync-program").flatMap { $0.isEmpty ? nil : $0 }
    guard program.map(ProgramName.isValid) != false else {
      throw ConfigProblem(.badRequest, "Configsync-Program must be \(ProgramName.rule)")
    }
    isJob = request.headers.contains(name: "configsync-job")
    isInTerminal = request.headers.first(name: "configsync-terminal") == "true"
    certificateExpiry = request.peer?.reportedExpiry()?.formatted(.iso8601)
    if let instance, let process, process != 0 {
      parent = ConsumerRecord(instance: instance, prefix: "").stableName + ":\(process)"
    }
    self.process = instance.flatMap { ProcessIdentity(in: request.headers, instance: $0) }
    server = instance.flatMap { ProcessIdentity.server(in: request.headers, instance: $0) }
    if request.method == .DELETE {
      isUnhealthy = request.headers.first(name: "configsync-exit")?.lowercased() == "unhealthy"
      outcome = request.headers.first(name: "configsync-outcome").map {
        ConsumerRecord.Outcome(rawValue: $0.lowercased()) ?? .unknown
      }
    }
  }
}
