import Foundation
import GRPCServer
import NIOHTTP1
import RecordModel
import RelayCore
import TextCoding

/// A read of `/v1/kv/KEY`. Its errors never quote the query, which may contain a token.
struct ConsulRequest: Sendable {
  enum Form: Hashable, Sendable {
    case entry
    case raw
    case entries
    case names(separator: [UInt8])

    var isSingleKey: Bool { self == .entry || self == .raw }
  }

  static let root: String = "/v1/kv"

  /// The key or the start of the keys, with the store's leading slash.
  let key: String
  let form: Form
  /// Nil unless the query blocks.
  let index: ConsulIndex?
  let wait: Duration
  let isConsistent: Bool
  let caller: HTTPCaller

  init(_ request: HTTPRequest) throws(ConfigProblem) {
    let query = QueryParameters(request.query)
    guard let path: String = String(request.path.dropFirst(Self.root.count)).removingPercentEncoding
    else {
      throw ConfigProblem(.badRequest, "the path is not percent-encoded UTF-8")
    }
    key = "/" + String(path.unicodeScalars.drop { $0 == "/" })
    form =
      query["keys"] != nil
      ? .names(separator: Array((query["separator"] ?? query["seperator"] ?? "").utf8))
      : query["recurse"] != nil ? .entries : query["raw"] != nil ? .raw : .entry
    guard key != "/" || !form.isSingleKey else {
      throw ConfigProblem(.badRequest, "the key's name is missing")
    }
    let values: [String: String] = Dictionary(query.all) { first, _ in first }.filter {
      !$0.value.isEmpty
    }
    let scopes: [String] =
      ["dc", "ns", "partition"].compactMap { values[$0] } + request.headers["x-consul-namespace"]
      + request.headers["x-consul-partition"]
    guard scopes.allSatisfy(\.isEmpty) else {
      throw ConfigProblem(
        .badRequest,
        "configsync has no datacenters, namespaces or partitions: remove that setting from the client"
      )
    }
    isConsistent = query["consistent"] != nil
    guard !isConsistent || query["stale"] == nil else {
      throw ConfigProblem(.badRequest, "a read can't be both stale and consistent")
    }
    guard let number = UInt64(values["index"] ?? "0") else {
      throw ConfigProblem(.badRequest, "index must be a number")
    }
    index = number == 0 ? nil : ConsulIndex(rawValue: number)
    let text: String = values["wait"] ?? "0"
    guard let time: Duration = text == "0" ? .zero : Duration(text: text, unit: nil) else {
      throw ConfigProblem(.badRequest, "wait must be a duration, such as 55s")
    }
    wait =
      index == nil ? .zero : RelayLimits.wait(for: time > .zero ? time : RelayLimits.longestWait)
    caller = Self.caller(of: request)
  }

  /// The key or prefix whose waiting requests are woken by every change that matters to this one.
  var folder: String {
    form.isSingleKey
      ? key
      : String(
        decoding: key.utf8.reversed().drop { $0 != UInt8(ascii: "/") }.reversed(), as: UTF8.self)
  }

  /// Consul's clients can't renew a token, so they may send `USER:PASSWORD` in its place.
  static func caller(of request: HTTPRequest) -> HTTPCaller {
    let given: String? = QueryParameters(request.query).values(of: "token").first
    let token: String =
      given.flatMap { $0.isEmpty ? nil : $0 } ?? request.headers.first(name: "x-consul-token") ?? ""
    var caller = HTTPCaller(of: request)
    if !token.isEmpty {
      caller.credential = Credential(token: token, peer: request.peer)
      caller.login = nil
    }
    if case .token(let text) = caller.credential, text.utf8.contains(UInt8(ascii: ":")) {
      caller.login = Base64.padded.encode(text.utf8)
    }
    return caller
  }
}
