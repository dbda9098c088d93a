import AsyncHTTPClient
package import ConfigSyncClient
package import Identity
import NIOCore
import NIOHTTP1
import NIOSSL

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
    var tls = TLSConfiguration.makeClientConfiguration()
    if !settings.authorityFile.isEmpty { tls.trustRoots = .file(settings.authorityFile) }
    if settings.skipsVerification { tls.certificateVerification = .none }
    if !settings.certificateFile.isEmpty {
      tls.certificateChain = try NIOSSLCertificate.fromPEMFile(settings.certificateFile)
        .map { .certificate($0) }
      tls.privateKey = .privateKey(try NIOSSLPrivateKey(file: settings.keyFile, format: .pem))
    }
    let limit = TimeAmount.seconds(ReportLimits.answerSeconds)
    var configuration = HTTPClient.Configuration(
      tlsConfiguration: tls, redirectConfiguration: .disallow, timeout: .init(read: limit))
    configuration.httpVersion = .http1Only
    let scheme = endpoint.contains("://") ? "" : settings.isEmpty ? "http://" : "https://"
    let request = HTTPClientRequest(url: scheme + endpoint + "/metrics")
    return try await HTTPClient.withHTTPClient(configuration: configuration) { client in
      let response = try await client.execute(request, timeout: limit)
      guard response.status == .ok else { throw ReportError(description: "\(response.status)") }
      return String(buffer: try await response.body.collect(upTo: ReportLimits.fileBytes))
    }
  }
}
