import Foundation
import HostSystem
import KeyServices
import OutboundHTTP
import RecordModel
import Synchronization

/// The address of an API server, and the files with which to reach it.
struct KubernetesConnection: Sendable {
  var server: URL
  var caFile: String?
  var tokenFile: String

  /// Returns the connection of a pod's service account.
  static func inPod(environment: [String: String]) throws(KubernetesError) -> KubernetesConnection {
    let directory: String = "/var/run/secrets/kubernetes.io/serviceaccount/"
    guard let host: String = environment["KUBERNETES_SERVICE_HOST"],
      let port: String = environment["KUBERNETES_SERVICE_PORT"],
      let url = URL(string: "https://\(host.contains(":") ? "[\(host)]" : host):\(port)")
    else {
      throw KubernetesError(
        description:
          "outside a pod, the config file needs 'kubernetes: {server, caFile, tokenFile}'")
    }
    return KubernetesConnection(
      server: url, caFile: directory + "ca.crt", tokenFile: directory + "token")
  }
}

/// A failed request. Its description never quotes the data of a Secret.
struct KubernetesError: Error, CustomStringConvertible {
  /// True if the object has changed since it was read.
  var isConflict: Bool = false
  /// True if a retry may succeed without an operator.
  var isTemporary: Bool = false
  var description: String
}

/// Reads, watches and patches named objects, as a Role with `resourceNames` allows, and lists pods.
final class KubernetesClient: Sendable {
  enum Mode: Sendable { case dryRun, real }

  static let fieldManager: String = "configsync"

  private let connection: KubernetesConnection
  private let http: OutboundClient
  private let streams: StreamPool
  private let slots: RequestSlots = .init(count: SinkLimits.openRequests)
  private let nextTurn: Mutex<ContinuousClock.Instant> = .init(.now)
  /// The end of the last `Retry-After`.
  private let pauseEnd: Mutex<ContinuousClock.Instant> = .init(.now)
  private let sent: Synchronization.Atomic<Int> = .init(0)

  /// - Throws: an error if the CA or the token can't be read.
  init(_ connection: KubernetesConnection) throws {
    self.connection = connection
    http = OutboundClient(
      caFile: connection.caFile, timeout: SinkLimits.requestTimeout,
      maxResponseBytes: SinkLimits.responseBytes)
    streams = StreamPool(like: http)
    try http.checkTLSFiles()
    _ = try PrivateFile.word(in: connection.tokenFile)
  }

  var requestCount: Int { sent.load(ordering: .relaxed) }

  /// Returns an object; nil if it doesn't exist.
  func get(_ resource: Resource, in namespace: String) async throws(KubernetesError) -> Manifest? {
    let url: URL = connection.server.appending(path: resource.path(in: namespace))
    let response: OutboundResponse = try await send(OutboundRequest(url: url))
    return response.status == 404 ? nil : try Self.manifest(in: response, verb: "get", of: resource)
  }

  /// Returns a workload's pods; nil if the sink may not list them.
  func pods(of workload: Resource, in selection: ObjectSelection, annotation: String)
    async throws(KubernetesError) -> [Pod]?
  {
    var pods: [Pod] = []
    var token: String? = ""
    while let start: String = token {
      let url: URL = selection.url(
        at: connection.server, with: ["limit": "\(SinkLimits.podPage)", "continue": start])
      let response: OutboundResponse = try await send(OutboundRequest(url: url))
      if response.status == 403 { return nil }
      guard response.status == 200,
        let page = try? JSONDecoder().decode(PodList.self, from: response.body)
      else {
        throw KubernetesError(
          isTemporary: true,
          description: "can't list the pods of \(workload): "
            + Self.cause(of: response.status, message: ""))
      }
      pods += page.pods(of: workload, annotation: annotation)
      token = page.next
    }
    return pods
  }

  /// Calls `changed` once the watch is open, and then after each change. Returns the status with which it has ended.
  func watch(_ selection: ObjectSelection, changed: @escaping @Sendable () -> Void) async throws
    -> Int
  {
    let request = OutboundRequest(
      url: selection.url(
        at: connection.server,
        with: [
          "watch": "true", "resourceVersion": "0",
          "timeoutSeconds": "\(Int.random(in: SinkLimits.watchSeconds))",
        ]),
      headers: [("Accept", "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1")])
    return try await streams.listen(to: admit(request), activity: changed)
  }

  /// Returns the object as it is, or would be, after a patch.
  @discardableResult
  func patch(_ resource: Resource, in namespace: String, with patch: Patch, _ mode: Mode)
    async throws(KubernetesError) -> Manifest
  {
    var query: [URLQueryItem] = [.init(name: "fieldManager", value: Self.fieldManager)]
    if patch.kind == .apply { query.append(.init(name: "force", value: "true")) }
    if mode == .dryRun { query.append(.init(name: "dryRun", value: "All")) }
    let request = OutboundRequest(
      method: "PATCH",
      url: connection.server.appending(path: resource.path(in: namespace)).appending(
        queryItems: query),
      headers: [("Content-Type", patch.kind.rawValue)], body: Data(patch.body.utf8))
    return try Self.manifest(in: await send(request), verb: "patch", of: resource)
  }

  /// Every request is safe to repeat: a patch sets fixed values.
  private func send(_ request: OutboundRequest) async throws(KubernetesError) -> OutboundResponse {
    var backoff = Backoff(initial: .seconds(1), maximum: .seconds(4))
    for _ in 1..<SinkLimits.attempts {
      // Only the failure of the last attempt is reported, which also notices a cancellation.
      if let response = try? await sendOnce(request), response.status < 500, response.status != 429
      {
        return response
      }
      try? await backoff.wait()
    }
    do {
      return try await sendOnce(request)
    } catch {
      throw KubernetesError(
        isTemporary: true, description: "can't reach the Kubernetes API server: \(error)")
    }
  }

  /// Waits for the request's turn, and adds the token.
  private func admit(_ request: OutboundRequest) async throws -> OutboundRequest {
    try await Task.sleep(until: pauseEnd.withLock { $0 })
    let turn: ContinuousClock.Instant = nextTurn.withLock { next in
      exchange(&next, with: max(next, .now) + .seconds(1) / SinkLimits.peakRate)
    }
    try await Task.sleep(until: turn)
    var request: OutboundRequest = request
    // The kubelet rotates the token.
    request.headers.append(
      ("Authorization", "Bearer " + (try PrivateFile.word(in: connection.tokenFile))))
    sent.add(1, ordering: .relaxed)
    return request
  }

  private func sendOnce(_ request: OutboundRequest) async throws -> OutboundResponse {
    let request: OutboundRequest = try await admit(request)
    await slots.acquire()
    do {
      let response: OutboundResponse = try await http.send(request)
      if let seconds: Int = response.header("Retry-After").flatMap({ Int($0) }), seconds > 0 {
        pauseEnd.withLock {
          $0 = max($0, .now + .seconds(min(seconds, SinkLimits.retryAfterSeconds)))
        }
      }
      await slots.release()
      return response
    } catch {
      await slots.release()
      throw error
    }
  }

  static func manifest(in response: OutboundResponse, verb: String, of resource: Resource)
    throws(KubernetesError) -> Manifest
  {
    if (200..<300).contains(response.status) {
      if let manifest = try? JSONDecoder().decode(Manifest.self, from: response.body) {
        return manifest
      }
      throw KubernetesError(
        description: "can't \(verb) \(resource): the response is not a Kubernetes object")
    }
    struct Status: Decodable { var message: String }
    let message: String =
      (try? JSONDecoder().decode(Status.self, from: response.body))?.message ?? ""
    // An admission webhook or a validation error may quote the data.
    let isSafe: Bool = resource.kind != .secret && !message.isEmpty
    throw KubernetesError(
      isConflict: response.status == 409,
      isTemporary: [401, 408, 429].contains(response.status) || response.status >= 500,
      description: "can't \(verb) \(resource): "
        + (isSafe ? oneLine(message) : cause(of: response.status, message: message)))
  }

  /// Describes a refusal without quoting it.
  private static func cause(of status: Int, message: String) -> String {
    if let verb: String = ["get", "create", "patch"].first(where: {
      message.contains("cannot \($0) resource")
    }) {
      return "the sink's Role lacks the verb '\(verb)'"
    }
    if message.contains("exceeded quota") { return "it would exceed a ResourceQuota" }
    if message.contains("denied") { return "an admission policy or webhook denied the request" }
    switch status {
    case 401: return "the token is invalid or has expired"
    case 404: return "the namespace does not exist"
    case 422: return "the data is invalid, perhaps for the Secret's type"
    default: return "the API server responded with \(status)"
    }
  }
}
