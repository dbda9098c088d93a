extension RangeAnswer {
  /// The field `secrecy` (1001) of an item, with the value `ENCRYPTED`.
  private static let encryptedField: [UInt8] = [0xc8, 0x3e, 0x01]

  /// The way a response shows which of its values are stored encrypted.
  package enum SecretMarking: Sendable {
    case none
    case secrecyField
  }

  /// Returns a response with its encrypted values replaced. All other items are copied as they are.
  ///
  /// - Parameters:
  ///   - response: the result of `response(header:)`.
  ///   - replacement: returns the value to send.
  /// - Returns: nil if a replacement is nil, or takes more space than the encrypted value.
  package static func replacingSecrets(
    in response: [UInt8], marking: SecretMarking, by replacement: (KeyValue) -> [UInt8]?
  ) -> [UInt8]? {
    let suffix: [UInt8] = marking == .secrecyField ? encryptedField : []
    var isComplete: Bool = true
    let replaced: [UInt8] = [UInt8](unsafeUninitializedCapacity: response.count) { target, count in
      var writer: FieldWriter = FieldWriter(UnsafeMutableRawBufferPointer(target))
      response.withUnsafeBytes { bytes in
        var copied: Int = 0
        var end: Int = ItemField.end(in: bytes, at: 0)
        while end < bytes.count, bytes[end] == ItemField.tag {
          let start: Int = end
          end = ItemField.end(in: bytes, at: start)
          guard let item: KeyValue = encryptedItem(in: bytes, at: start..<end) else { continue }
          guard let value: [UInt8] = replacement(item),
            value.count + suffix.count <= item.value.count
          else {
            isComplete = false
            return
          }
          writer.write(UnsafeRawBufferPointer(rebasing: bytes[copied..<start]))
          var revealed: KeyValue = item
          revealed.value = value
          revealed.withView { $0.write(to: &writer, followedBy: suffix) }
          copied = end
        }
        writer.write(UnsafeRawBufferPointer(rebasing: bytes[copied...]))
      }
      count = writer.position
    }
    return isComplete ? replaced : nil
  }

  private static func encryptedItem(in bytes: UnsafeRawBufferPointer, at place: Range<Int>)
    -> KeyValue?
  {
    let field: ItemField = ItemField(in: bytes, at: place.lowerBound, end: place.upperBound)
    let value: UnsafeRawBufferPointer = UnsafeRawBufferPointer(
      rebasing: bytes[field.value..<field.value + field.valueCount])
    guard EncryptedValue.isMarked(bytes: value) else { return nil }
    let key: UnsafeRawBufferPointer = UnsafeRawBufferPointer(rebasing: bytes[field.key])
    return field.item(key: Key([UInt8](key)), value: [UInt8](value))
  }
}
