import EtcdProtos
import Foundation
import SwiftProtobuf

/// The fields of one message type of the API, as its descriptor declares them.
struct MessageFields: Sendable {
  enum Kind: Sendable {
    /// A message, with the full name of its type.
    case message(String)
    /// An enumeration, with the names of its values.
    case enumeration([String])
    case bytes, text, boolean
    case integer(ClosedRange<Decimal>)
    /// Any other type, which only swift-protobuf checks. No request of the API has one today.
    case other
  }

  struct Field: Sendable {
    /// The name in the proto file.
    var name: String
    var kind: Kind
    var isRepeated: Bool
  }

  /// The fields by their names in the proto file and in JSON, because clients use either.
  private(set) var byName: [String: Field] = [:]

  /// The fields of all message types of the API, by the full name of the type.
  static let all: [String: MessageFields] = {
    // This can't fail: the descriptors are generated with the messages, and tests decode them.
    guard let bytes = Data(base64Encoded: Descriptors.base64),
      let set = try? Google_Protobuf_FileDescriptorSet(serializedBytes: bytes)
    else { preconditionFailure("the generated descriptors can't be read") }
    var reader = Reader()
    for file in set.file {
      for type in file.enumType { reader.add(type, in: file.package) }
      for type in file.messageType { reader.addEnumerations(of: type, in: file.package) }
    }
    for file in set.file {
      for type in file.messageType { reader.add(type, in: file.package) }
    }
    return reader.messages
  }()

  private struct Reader {
    var messages: [String: MessageFields] = [:]
    private var words: [String: [String]] = [:]

    mutating func add(_ type: Google_Protobuf_EnumDescriptorProto, in scope: String) {
      words["\(scope).\(type.name)"] = type.value.map(\.name)
    }

    mutating func addEnumerations(of type: Google_Protobuf_DescriptorProto, in scope: String) {
      let name = "\(scope).\(type.name)"
      for inner in type.enumType { add(inner, in: name) }
      for inner in type.nestedType { addEnumerations(of: inner, in: name) }
    }

    mutating func add(_ type: Google_Protobuf_DescriptorProto, in scope: String) {
      let name = "\(scope).\(type.name)"
      var fields = MessageFields()
      for field in type.field {
        let found = Field(
          name: field.name, kind: kind(of: field), isRepeated: field.label == .repeated)
        fields.byName[field.name] = found
        fields.byName[field.jsonName] = found
      }
      messages[name] = fields
      for inner in type.nestedType { add(inner, in: name) }
    }

    private func kind(of field: Google_Protobuf_FieldDescriptorProto) -> Kind {
      // A descriptor puts a dot before the full name of a type.
      let type = String(field.typeName.dropFirst())
      switch field.type {
      case .message: return .message(type)
      case .enum: return words[type].map(Kind.enumeration) ?? .other
      case .bytes: return .bytes
      case .string: return .text
      case .bool: return .boolean
      case .int64, .sint64, .sfixed64: return .integer(Decimal(Int64.min)...Decimal(Int64.max))
      case .uint64, .fixed64: return .integer(0...Decimal(UInt64.max))
      case .int32, .sint32, .sfixed32: return .integer(Decimal(Int32.min)...Decimal(Int32.max))
      case .uint32, .fixed32: return .integer(0...Decimal(UInt32.max))
      default: return .other
      }
    }
  }
}
