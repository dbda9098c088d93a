package import ConfigSyncClient
import Foundation
package import Identity
import OutboundHTTP

extension Report {
  /// Adds the list of members, and the state and metrics of each endpoint.
  package mutating func addCluster(_ client: ConfigClient, tls: TLSSettings) async {
    await add("members.txt") { try await client.members().map(Report.line).joined() }
    for (index, answer) in await client.statuses().enumerated() {
      await add("endpoint-\(index + 1)-state.txt") {
        let status = try answer.status.get()
        return """
          endpoint  \(answer.endpoint)
          member    \(String(status.member, radix: 16))
          leader    \(String(status.leader, radix: 16))
          term      \(status.term)
          applied   \(status.appliedIndex)
          revision  \(status.revision)
          bytes     \(status.databaseBytes)
          alarms    \(status.errors.joined(separator: "; "))

          """
      }
      guard case .success = answer.status else { continue }
      await add("endpoint-\(index + 1)-metrics.txt") {
        try await Report.metrics(at: answer.endpoint, tls)
      }
    }
  }

  private static func line(_ member: ClientMember) -> String {
    let words = [String(member.id, radix: 16), member.name, member.isLearner ? "learner" : "voter"]
    return (words + member.peerURLs + member.clientURLs).joined(separator: " ") + "\n"
  }

  private static func metrics(at endpoint: String, _ settings: TLSSettings) async throws -> String {
    let scheme: String = endpoint.contains("://") ? "" : settings.isEmpty ? "http://" : "https://"
    guard let url = URL(string: scheme + endpoint + "/metrics") else {
      throw ReportError(description: "the endpoint is not a URL")
    }
    // Connections to members never use a proxy.
    let client = OutboundClient(
      tls: settings,
      environment: ProcessInfo.processInfo.environment.filter { $0.key == "SSL_CERT_FILE" },
      timeout: .seconds(ReportLimits.answerSeconds), maxResponseBytes: ReportLimits.fileBytes)
    let response: OutboundResponse = try await client.send(OutboundRequest(url: url))
    guard response.status == 200 else { throw ReportError(description: "HTTP \(response.status)") }
    return String(decoding: response.body, as: UTF8.self)
  }
}
