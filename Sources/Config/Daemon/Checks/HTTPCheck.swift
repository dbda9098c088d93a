import Foundation
import OutboundHTTP
import RecordModel

/// A health check that posts the canaries' names to any service, and gets a verdict or a number.
struct HTTPCheck: Sendable {
  private struct Question: Encodable {
    var check: String
    var prefix: String
    var canaries: [String]
    var added: [String]
    var baseline: [String]
    var startedAt: String
  }

  private struct Answer: Decodable {
    var healthy: Bool?
    var value: Double?
  }

  var endpoint: CheckEndpoint
  /// The limit of `value`; nil if the service responds with `healthy`.
  var max: Double?

  func reading(for request: CheckRequest) async -> CheckReading {
    var reading = CheckReading(name: request.name, folder: request.folder, result: .unknown)
    let question = Question(
      check: request.name, prefix: request.folder, canaries: request.canaries, added: request.added,
      baseline: request.baseline, startedAt: request.startedAt)
    do {
      let outgoing = OutboundRequest(
        method: "POST", url: endpoint.url, headers: [("Content-Type", "application/json")],
        body: Data(try ReservedKeys.encode(question)))
      read(try await endpoint.send(outgoing).response, into: &reading)
    } catch {
      reading.reason = oneLine("the request failed: \(error)")
    }
    return reading
  }

  /// A status of 200 alone is no health: a proxy's sign-in page has it too.
  func read(_ response: OutboundResponse, into reading: inout CheckReading) {
    let answer: Answer? =
      response.status == 200 ? try? JSONDecoder().decode(Answer.self, from: response.body) : nil
    reading.max = max
    reading.value = answer?.value
    let isHealthy: Bool? = if let max { answer?.value.map { $0 <= max } } else { answer?.healthy }
    if isHealthy != nil || answer?.healthy == false {
      reading.result = isHealthy == true && answer?.healthy != false ? .ok : .exceeded
    } else {
      reading.reason =
        "expected HTTP 200 with JSON that has '\(max == nil ? "healthy" : "value")', and got HTTP \(response.status) without it"
    }
  }
}
