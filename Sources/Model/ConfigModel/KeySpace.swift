/// The keys that a commit publishes, each with its value and the place that defines it.
public struct KeySpace: Sendable {
  public struct Item: Hashable, Sendable {
    /// The bytes to publish, with `(sealed)` in the place of each secret.
    public var value: [UInt8]
    /// The value with its secrets; nil if it has none.
    public var secret: SecretTemplate?
    public var origin: SourceSpan
    /// The format of `value`.
    public var form: Form
    /// The folders above the key that are indexed lists: bit 0 is its parent, bit 1 the next one up.
    package var listLevels: UInt64 = 0

    public enum Form: Hashable, Sendable {
      /// The bytes of a string, or of a raw file.
      case text
      /// JSON: any value other than a string.
      case json
      /// A null that is kept. The value is empty.
      case null
    }

    public init(
      value: [UInt8], origin: SourceSpan, form: Form = .text, secret: SecretTemplate? = nil
    ) {
      self.secret = secret
      self.value = value
      self.origin = origin
      self.form = form
    }
  }

  /// The items, sorted by the bytes of their keys.
  public let items: SortedMap<ConfigPath, Item>

  public init(items: SortedMap<ConfigPath, Item>) { self.items = items }

  /// Creates a key space. If several items have the same key, the first one is kept.
  public init(_ items: [(ConfigPath, Item)]) {
    self.init(items: SortedMap(items.map { (key: $0.0, value: $0.1) }))
  }

  public static let empty = KeySpace([])
  public var count: Int { items.count }
  public subscript(_ key: ConfigPath) -> Item? { items[key] }
}

extension KeySpace.Item? {
  /// Returns true if both items are missing, or have the same value and type. A secret that was sealed again
  /// counts as another value.
  public func hasValue(of other: KeySpace.Item?) -> Bool {
    self?.value == other?.value && self?.form == other?.form && self?.secret == other?.secret
  }
}
