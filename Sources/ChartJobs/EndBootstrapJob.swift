import Foundation
import KubernetesAPI
import OutboundHTTP

/// The Job that deletes the ConfigMap which lets members with empty volumes bootstrap a cluster.
package struct EndBootstrapJob: Sendable {
  private let configMap: String
  private let namespace: String

  package init(configMap: String, namespace: String) {
    self.configMap = configMap
    self.namespace = namespace
  }

  /// Returns once the ConfigMap is gone, even if an earlier attempt has deleted it.
  ///
  /// - Throws: an error outside a pod with a service account token, or if the API server denies the request.
  package func run() async throws {
    let server = try APIServer(.inPod(environment: ProcessInfo.processInfo.environment))
    let url = server.url.appending(path: "api/v1/namespaces/\(namespace)/configmaps/\(configMap)")
    let response = try await server.send(OutboundRequest(method: "DELETE", url: url))
    guard response.status != 404, !(200..<300).contains(response.status) else { return }
    let cause = KubernetesError.cause(
      of: response.status, message: String(decoding: response.body, as: UTF8.self),
      role: "the Job's Role")
    throw KubernetesError(description: "can't delete configmap/\(configMap): \(cause)")
  }
}
