import Foundation
import GRPCServer
import NIOHTTP1
import SwiftProtobuf

/// The conversion of one method's requests from JSON and of its responses to JSON. As in etcd's
/// gateway, fields have the names of the proto files, 64-bit integers are strings, bytes are
/// base64, and zero values are left out.
struct Transcoding: Sendable {
  /// The path of the gRPC method.
  let method: String
  let request: @Sendable (_ json: [UInt8]) throws(GRPCStatus) -> [UInt8]
  let response: @Sendable (_ bytes: [UInt8]) throws(GRPCStatus) -> [UInt8]

  init<Request: Message, Response: Message>(
    _ method: String, _: Request.Type, _: Response.Type
  ) {
    self.method = method
    request = { (json) throws(GRPCStatus) in
      guard !json.isEmpty else { return [] }
      let text = try RequestChecker.checked(json, message: Request.protoMessageName)
      do {
        let bytes: [UInt8] = try Request(jsonUTF8Bytes: text).serializedBytes()
        return bytes
      } catch {
        throw GRPCStatus(.invalidArgument, "the body is not valid JSON for this request: \(error)")
      }
    }
    response = { (bytes) throws(GRPCStatus) in
      do {
        let message = try Response(serializedBytes: bytes)
        return try message.jsonUTF8Bytes(options: Transcoding.encoding)
      } catch {
        throw GRPCStatus(.internalError, "the response can't be encoded as JSON")
      }
    }
  }

  private static var encoding: JSONEncodingOptions {
    var options = JSONEncodingOptions()
    options.preserveProtoFieldNames = true
    return options
  }
}

extension GRPCStatus {
  /// The HTTP status for the code, as grpc-gateway maps it.
  var httpStatus: HTTPResponseStatus {
    switch code {
    case .ok: .ok
    case .invalidArgument, .failedPrecondition, .outOfRange: .badRequest
    case .notFound: .notFound
    case .alreadyExists, .aborted: .conflict
    case .permissionDenied: .forbidden
    case .unauthenticated: .unauthorized
    case .resourceExhausted: .tooManyRequests
    case .unimplemented: .notImplemented
    case .unavailable: .serviceUnavailable
    case .deadlineExceeded: .gatewayTimeout
    case .cancelled: .requestTimeout
    case .unknown, .internalError, .dataLoss: .internalServerError
    }
  }

  /// The error as a JSON object.
  var json: [UInt8] {
    let text = JSONText.quoted(message)
    let cause: String = detail.map { ",\"detail\":\(JSONText.quoted($0))" } ?? ""
    return Array("{\"error\":\(text),\"code\":\(code.rawValue),\"message\":\(text)\(cause)}".utf8)
  }
}

enum JSONText {
  /// Returns a text as a JSON string with its quotes (RFC 8259, section 7).
  static func quoted(_ text: String) -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .withoutEscapingSlashes
    // Encoding a string can't fail.
    return String(decoding: (try? encoder.encode(text)) ?? Data(), as: UTF8.self)
  }

  /// Returns the JSON objects of a body, which may hold several, one after the other.
  static func objects(in body: [UInt8]) -> [[UInt8]] {
    var rest = body
    let objects = takeObjects(from: &rest)
    // The rest is not an object, which the decoder reports.
    return rest.isEmpty ? objects : objects + [rest]
  }

  /// Removes the complete objects from the beginning of `body` and returns them.
  static func takeObjects(from body: inout [UInt8]) -> [[UInt8]] {
    var objects: [[UInt8]] = []
    var start = 0
    var depth = 0
    var isQuoted = false
    var isEscaped = false
    for (index, byte) in body.enumerated() {
      if isEscaped {
        isEscaped = false
      } else if isQuoted {
        if byte == UInt8(ascii: "\\") { isEscaped = true }
        if byte == UInt8(ascii: "\"") { isQuoted = false }
      } else if byte == UInt8(ascii: "\"") {
        isQuoted = true
      } else if byte == UInt8(ascii: "{") {
        if depth == 0 { start = index }
        depth += 1
      } else if byte == UInt8(ascii: "}"), depth > 0 {
        depth -= 1
        if depth == 0 {
          objects.append(Array(body[start...index]))
          start = index + 1
        }
      }
    }
    body = Array(body[start...].drop { $0 == 0x20 || (0x09...0x0d).contains($0) })
    return objects
  }
}
