import Foundation
import NIOHTTP1
import TestSupport
import Testing

@testable import GRPCServer

/// Tests of HTTP/2 requests that are not gRPC calls, with curl as the client.
struct PlainHTTP2Tests {
  private static let largeBytes: Int = 3 << 20

  private static let handler: HTTPHandler = { request, writer in
    switch request.path {
    case "/large":
      try? await writer.respond(.ok, [:], [UInt8](repeating: 0x61, count: largeBytes))
    case "/cut":
      try? await writer.begin(.ok, [:])
      try? await writer.piece([0x61])
    case "/nothing": break
    default:
      let seen: [String] = [
        request.method.rawValue, request.path, request.query,
        request.headers.first(name: "host") ?? "", request.headers.first(name: "x-a") ?? "",
        String(decoding: request.body, as: UTF8.self),
      ]
      try? await writer.respond(
        .created, ["Connection": "close", "X-B": "2"], Array(seen.joined(separator: "|").utf8))
    }
  }

  private func curl(
    path: String, flags: [String] = [], isEnabled: Bool = true
  ) async throws -> (status: Int32, output: String) {
    var limits = GRPCLimits()
    limits.messageBytes = 16
    let listener = try await GRPCListener(
      services: GRPCServices(), http: Self.handler, addresses: [ListenAddress("127.0.0.1", 0)],
      threads: 1, limits: limits, servesHTTPOverHTTP2: isEnabled)
    let (status, output) = try await executeOnThread(
      "curl",
      ["-s", "--noproxy", "*", "--http2-prior-knowledge", "-w", " %{http_code}"] + flags
        + ["http://127.0.0.1:\(listener.ports[0])\(path)"])
    try await listener.shutDown()
    return (status, output)
  }

  @Test func theHandlerSeesTheRequestAsOverHTTP1() async throws {
    let flags: [String] = ["-H", "Host: a.example", "-H", "X-A: 1", "-d", "body"]
    #expect(
      try await curl(path: "/p?q=1", flags: flags).output == "POST|/p|q=1|a.example|1|body 201")
    let head: (status: Int32, output: String) = try await curl(path: "/p", flags: ["--head"])
    #expect(head.status == 0 && head.output.contains("x-b: 2") && !head.output.contains("HEAD|"))
  }

  @Test func aResponseMayExceedTheStreamsBuffer() async throws {
    let flags: [String] = ["-o", "/dev/null", "-w", "%{size_download}"]
    #expect(try await curl(path: "/large", flags: flags).output == "\(Self.largeBytes)")
  }

  @Test func failuresAreNotMistakenForResponses() async throws {
    #expect(try await curl(path: "/cut").status != 0)
    #expect(try await curl(path: "/nothing").output == " 500")
    #expect(try await curl(path: "/", flags: ["-d", "seventeen letters"]).output == " 413")
    #expect(try await curl(path: "/", isEnabled: false).output == " 415")
  }

  @Test(arguments: [
    ([(":method", "GET"), (":path", "/")], true),
    ([(":method", "GET")], false),
    ([(":method", "GET"), (":path", "/"), (":path", "/other")], false),
    ([(":method", "GET"), (":path", "/"), ("origin", "a\r\nb: c")], false),
    ([(":method", "GET"), (":path", "/"), ("a b", "c")], false),
    ([(":method", "GET"), (":path", "/")] + Array(repeating: ("a", ""), count: 300), false),
  ])
  func malformedFieldsAreRejected(fields: [(String, String)], isValid: Bool) {
    var block = HeaderBlock()
    for var (name, value) in fields {
      name.withUTF8 { name in value.withUTF8 { block.append(name: name, value: $0) } }
    }
    #expect((block.requestHead() != nil) == isValid)
  }
}
