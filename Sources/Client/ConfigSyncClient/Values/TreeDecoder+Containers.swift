import RecordModel

/// A step into a map or a list.
struct PathSegment: CodingKey {
  let stringValue: String
  var intValue: Int? { Int(stringValue) }

  init(stringValue: String) { self.stringValue = stringValue }
  init(intValue: Int) { stringValue = String(intValue) }
}

/// The members of a map. A missing member is null, as a null in a file publishes no key.
struct MapContainer<Key: CodingKey>: KeyedDecodingContainerProtocol {
  let decoder: TreeDecoder
  let members: [ExactText: ValueTree]

  var codingPath: [any CodingKey] { decoder.codingPath }
  var allKeys: [Key] { members.keys.sorted().compactMap { Key(stringValue: $0.description) } }

  func contains(_ key: Key) -> Bool { members[ExactText(key.stringValue)] != nil }
  func decodeNil(forKey key: Key) -> Bool { member(key).decodeNil() }

  func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
    try member(key).decode(type)
  }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type, forKey key: Key
  ) throws -> KeyedDecodingContainer<Nested> {
    try member(key).container(keyedBy: type)
  }

  func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
    try member(key).unkeyedContainer()
  }

  func superDecoder() -> any Decoder { member(PathSegment(stringValue: "super")) }
  func superDecoder(forKey key: Key) -> any Decoder { member(key) }

  private func member(_ key: any CodingKey) -> TreeDecoder {
    decoder.below(key, members[ExactText(key.stringValue)] ?? .null)
  }
}

/// The items of a list.
struct ListContainer: UnkeyedDecodingContainer {
  let decoder: TreeDecoder
  let items: [ValueTree]
  var currentIndex = 0

  var codingPath: [any CodingKey] { decoder.codingPath }
  var count: Int? { items.count }
  var isAtEnd: Bool { currentIndex >= items.count }

  mutating func decodeNil() -> Bool {
    guard !isAtEnd, items[currentIndex].isNull else { return false }
    currentIndex += 1
    return true
  }

  mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
    try next { try $0.decode(type) }
  }

  mutating func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type
  ) throws -> KeyedDecodingContainer<Nested> {
    try next { try $0.container(keyedBy: type) }
  }

  mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
    try next { try $0.unkeyedContainer() }
  }

  mutating func superDecoder() -> any Decoder { next { $0 } }

  /// Reads the current item, and moves on unless that fails.
  private mutating func next<Value>(_ read: (TreeDecoder) throws -> Value) rethrows -> Value {
    let item = isAtEnd ? .null : items[currentIndex]
    let value = try read(decoder.below(PathSegment(intValue: currentIndex), item))
    currentIndex += 1
    return value
  }
}
