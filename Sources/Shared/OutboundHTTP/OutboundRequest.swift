package import Foundation

/// An HTTP request to another service.
package struct OutboundRequest: Sendable {
  package var method: String
  package var url: URL
  /// The headers, in order. The client adds `Host`, `User-Agent` and `Content-Length`.
  package var headers: [(String, String)]
  package var body: Data?
  /// True if the status is the result, and the body only explains an error. The client then doesn't
  /// wait for the body of a success, and drops an oversized body instead of failing.
  package var needsOnlyStatus: Bool = false

  package init(
    method: String = "GET", url: URL, headers: [(String, String)] = [], body: Data? = nil
  ) {
    self.method = method
    self.url = url
    self.headers = headers
    self.body = body
  }
}

/// A complete response, of any status.
package struct OutboundResponse: Sendable {
  package var status: Int
  package var headers: [(String, String)]
  package var body: Data

  package init(status: Int, headers: [(String, String)] = [], body: Data = Data()) {
    self.status = status
    self.headers = headers
    self.body = body
  }

  /// Returns the value of the first header with this name, in any letter case.
  package func header(_ name: String) -> String? {
    headers.first { $0.0.lowercased() == name.lowercased() }?.1
  }
}

/// The reason why a request got no response. It never quotes a path, a header or a body, which may
/// contain credentials.
package struct OutboundFailure: Error, Hashable, Sendable, CustomStringConvertible {
  package enum Kind: Hashable, Sendable {
    /// A CA file, a proxy variable, the URL or a header is invalid. A retry would fail, too.
    case settings
    case connection
    case proxy
    case tls
    case timeout
    /// The response is malformed, incomplete or too large.
    case response
    case cancelled
  }

  package var kind: Kind
  package var description: String

  package init(_ kind: Kind, _ description: String) {
    self.kind = kind
    self.description = description
  }
}
