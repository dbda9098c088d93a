import Foundation

/// The parameters in a URL's query or in a form (`application/x-www-form-urlencoded`).
package struct QueryParameters: Sendable {
  /// The parameters in their order. One without `=` has an empty value.
  package private(set) var all: [(name: String, value: String)] = []
  /// False if a value is not percent-encoded UTF-8. That value is left encoded.
  package private(set) var isWellFormed: Bool = true

  package init(_ text: String) {
    for item in text.utf8.split(separator: UInt8(ascii: "&")) {
      let name: Substring.UTF8View = item.prefix { $0 != UInt8(ascii: "=") }
      let value = String(
        decoding: item.dropFirst(name.count + 1).map {
          $0 == UInt8(ascii: "+") ? UInt8(ascii: " ") : $0
        }, as: UTF8.self)
      let decoded: String? = value.removingPercentEncoding
      if decoded == nil { isWellFormed = false }
      all.append((String(decoding: name, as: UTF8.self), decoded ?? value))
    }
  }

  /// The value of the first parameter with a name.
  package subscript(name: String) -> String? { all.first { $0.name == name }?.value }

  package func values(of name: String) -> [String] { all.filter { $0.name == name }.map(\.value) }

  /// Returns the query or form with these parameters.
  package static func text(of parameters: [(String, String)]) -> String {
    parameters.map { "\($0.asURLComponent)=\($1.asURLComponent)" }.joined(separator: "&")
  }
}

private let unreserved: CharacterSet = .init(
  charactersIn: "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~")

extension StringProtocol {
  /// The string with percent escapes for all but the unreserved characters of RFC 3986.
  package var asURLComponent: String {
    addingPercentEncoding(withAllowedCharacters: unreserved) ?? ""
  }
}
