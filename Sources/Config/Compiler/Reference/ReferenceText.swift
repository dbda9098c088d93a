import ConfigModel

// References are parsed as bytes: Swift combines a `/` or `}` and a combining mark after it into
// one character.

/// A reference in a text: `${/a/b}`, `${./b}` or `${../b}`, optionally with a filter: `${./b|url}`.
struct Reference: Hashable {
  /// The reference as it is written, with `${` and `}`.
  var text: String
  /// The number of maps to go up from the one that holds the reference; nil for a path from the
  /// root.
  var levels: Int?
  /// The segments of the path, escaped as in keys.
  var segments: [String]
  /// The number of times to percent-encode the value. `applyingFilters` sets it.
  var encodings: Int = 0

  /// - Parameter inner: the bytes between the braces.
  init(inner: ArraySlice<UInt8>) {
    text = "${" + String(decoding: inner, as: UTF8.self) + "}"
    var rest = inner
    if rest.starts(with: "/".utf8) {
      rest = rest.dropFirst()
    } else if rest.starts(with: "./".utf8) {
      levels = 0
      rest = rest.dropFirst(2)
    } else {
      levels = 0
      while rest.starts(with: "../".utf8) {
        levels = (levels ?? 0) + 1
        rest = rest.dropFirst(3)
      }
    }
    segments = ConfigPath.segments(of: String(decoding: rest, as: UTF8.self))
  }

  /// Returns the reference with each `|url` at its end read as a filter. A key whose name ends in
  /// `|url` takes precedence.
  ///
  /// - Parameter key: the key whose value holds the reference.
  func applyingFilters(from key: ConfigPath, exists: (ConfigPath) -> Bool) -> Reference {
    var reference: Reference = self
    while reference.encodings < CompilerLimits.referenceFilters,
      let (name, filter) = reference.lastFilter, filter == "url",
      !(reference.target(from: key).map(exists) ?? false)
    {
      reference.segments[segments.count - 1] = name
      reference.encodings += 1
    }
    return reference
  }

  /// The last segment, split at its last `|`, without the spaces around that; nil if it has none.
  var lastFilter: (name: String, filter: String)? {
    guard let bytes: String.UTF8View = segments.last?.utf8,
      let bar: String.Index = bytes.lastIndex(of: UInt8(ascii: "|"))
    else { return nil }
    let space: UInt8 = UInt8(ascii: " ")
    let name: [UInt8] = bytes[..<bar].reversed().drop { $0 == space }.reversed()
    let filter: [UInt8] = bytes[bar...].dropFirst().filter { $0 != space }
    return (String(decoding: name, as: UTF8.self), String(decoding: filter, as: UTF8.self))
  }

  /// Returns the key that the reference leads to; nil if a segment is empty, if the path leads
  /// above the root, or if the key is longer than `CompilerLimits.referenceBytes`.
  ///
  /// - Parameter key: the key whose value holds the reference.
  func target(from key: ConfigPath) -> ConfigPath? {
    guard !segments.contains(where: \.isEmpty), !segments.isEmpty else { return nil }
    var base = key.top
    if let levels {
      base = key
      for _ in 0...levels {
        guard let folder = base.parent else { return nil }
        base = folder
      }
    }
    let target = base.appending(escaped: segments.joined(separator: "/"))
    // A lookup visits each folder above the key, so the length is limited. Only values inside
    // documents have paths longer than a key.
    return target.text.utf8.count <= CompilerLimits.referenceBytes ? target : nil
  }
}

/// Splits texts at their references.
enum ReferenceText {
  enum Part: Hashable {
    /// A text as it is published, with escaped references such as `$${/a}` turned into `${/a}`.
    case text(String)
    case reference(Reference)

    var isReference: Bool { if case .reference = self { true } else { false } }
  }

  private static let starts = ["/", "./", "../"]

  /// Returns false if the text can hold neither a reference nor an escaped one. This is a fast
  /// check.
  static func isCandidate(_ text: String) -> Bool { text.contains(byte: UInt8(ascii: "$")) }

  /// Returns the length of the `${` or `$${` that begins a reference here; nil if there is none.
  private static func opening(of bytes: ArraySlice<UInt8>) -> Int? {
    for opening in ["$${", "${"] where bytes.starts(with: opening.utf8) {
      let inner = bytes.dropFirst(opening.utf8.count)
      return starts.contains { inner.starts(with: $0.utf8) } ? opening.utf8.count : nil
    }
    return nil
  }

  /// Returns the parts of a text.
  ///
  /// - Complexity: O(*n*).
  static func parts(of text: String) -> [Part] {
    var parts: [Part] = []
    var literal: [UInt8] = []
    func flush() {
      if !literal.isEmpty { parts.append(.text(String(decoding: literal, as: UTF8.self))) }
      literal = []
    }
    var rest = Array(text.utf8)[...]
    while let dollar = rest.firstIndex(of: UInt8(ascii: "$")) {
      literal += rest[..<dollar]
      rest = rest[dollar...]
      switch opening(of: rest) {
      case 3:
        literal += "${".utf8
        rest = rest.dropFirst(3)
      case 2:
        let inner = rest.dropFirst(2)
        // Without a closing brace, the rest of the text is literal.
        guard let end = inner.firstIndex(of: UInt8(ascii: "}")) else {
          literal += rest
          rest = []
          break
        }
        flush()
        parts.append(.reference(Reference(inner: inner[..<end])))
        rest = inner[(end + 1)...]
      default:
        literal.append(UInt8(ascii: "$"))
        rest = rest.dropFirst()
      }
    }
    literal += rest
    if !literal.isEmpty || parts.isEmpty {
      parts.append(.text(String(decoding: literal, as: UTF8.self)))
    }
    return parts
  }

  static func hasReference(_ text: String) -> Bool {
    isCandidate(text) && parts(of: text).contains(where: \.isReference)
  }

  /// Removes the escapes from a text that holds no reference.
  static func unescaped(_ text: String) -> String {
    guard isCandidate(text) else { return text }
    return parts(of: text).map { part in
      switch part {
      case .text(let text): text
      case .reference(let reference): reference.text
      }
    }.joined()
  }

  /// Returns the places of a text's references in the source.
  ///
  /// If the source spells the text with escapes, the places can't be found. Then each is the whole
  /// text.
  ///
  /// - Parameter count: the number of references in the text.
  static func places(of count: Int, in span: SourceSpan, _ source: SourceText) -> [SourceSpan] {
    let first = source.offset(span.start)
    var rest = source.bytes[first..<max(first, source.offset(span.end))]
    var places: [SourceSpan] = []
    while let dollar = rest.firstIndex(of: UInt8(ascii: "$")) {
      rest = rest[dollar...]
      let opening = opening(of: rest)
      let inner = rest.dropFirst(opening ?? 1)
      rest = inner
      guard opening == 2 else { continue }
      guard let close = inner.firstIndex(of: UInt8(ascii: "}")) else { break }
      places.append(source.span(dollar, close + 1))
      rest = inner[(close + 1)...]
    }
    return places.count == count ? places : Array(repeating: span, count: count)
  }
}
