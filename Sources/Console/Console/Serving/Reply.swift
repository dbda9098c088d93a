import Foundation
import GRPCServer
import NIOHTTP1
import RecordModel
import TextCoding

/// A whole answer to a request.
struct Reply: Sendable {
  /// The headers of every answer. Only the console's own files may run, and no script may turn a text into markup.
  static let guards: HTTPHeaders = [
    "content-security-policy":
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
      + "form-action 'none'; base-uri 'none'; frame-ancestors 'none'; "
      + "require-trusted-types-for 'script'; trusted-types 'none'",
    "x-content-type-options": "nosniff", "referrer-policy": "no-referrer",
    "cross-origin-resource-policy": "same-origin", "cache-control": "no-store",
  ]

  var status = HTTPResponseStatus.ok
  var headers: HTTPHeaders = [:]
  var body: [UInt8] = []

  static func json(_ value: any Encodable) throws -> Reply {
    Reply(headers: ["content-type": "application/json"], body: try ReservedKeys.encode(value))
  }

  static func failure(_ error: any Error) -> Reply {
    let kind = (error as? ConsoleError)?.kind ?? .unavailable
    return Reply(
      status: HTTPResponseStatus(statusCode: kind.rawValue),
      headers: ["content-type": "text/plain; charset=utf-8"],
      body: Array(oneLine("\(error)").utf8))
  }

  func send(by writer: HTTPResponseWriter) async {
    var all = headers
    all.add(contentsOf: Reply.guards.filter { !headers.contains(name: $0.name) })
    // A browser that has gone needs no answer.
    try? await writer.respond(status, all, body)
  }
}

/// The named texts of a request. An empty one counts as missing.
struct Query: Sendable {
  private var values: [String: String] = [:]

  init(_ query: String) throws {
    let parameters = QueryParameters(query)
    guard parameters.isWellFormed else {
      throw ConsoleError(.malformed, "The URL is not valid UTF-8.")
    }
    values = Dictionary(parameters.all) { _, last in last }
  }

  init(json body: [UInt8]) throws {
    do { values = try ReservedKeys.decode(from: body) } catch {
      throw ConsoleError(.malformed, "The request body must be a JSON object with string values.")
    }
  }

  subscript(name: String) -> String? {
    get { values[name].flatMap { $0.isEmpty ? nil : $0 } }
    set { values[name] = newValue }
  }

  /// Returns the seconds since 1970 that a time or a day covers. The default zone is UTC.
  func time(_ name: String) throws -> ClosedRange<Int64>? {
    guard let text: String = self[name] else { return nil }
    guard let time = TimeInput(text, now: Int64(Date().timeIntervalSince1970), offset: { _ in 0 })
    else {
      throw ConsoleError(.malformed, "'\(name)' must be a time, such as \(TimeInput.examples).")
    }
    return time.seconds
  }

  func required(_ name: String) throws -> String {
    guard let value = self[name] else {
      throw ConsoleError(.malformed, "The request is missing '\(name)'.")
    }
    return value
  }

  func number(_ name: String) throws -> Int? {
    guard let text = self[name] else { return nil }
    guard let number = Int(text), number >= 0 else {
      throw ConsoleError(.malformed, "'\(name)' must be a non-negative integer.")
    }
    return number
  }
}
