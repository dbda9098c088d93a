import Compiler
import Foundation
import RecordModel
import Sealing

/// The value that `secret seal` reads from standard input, once it is needed.
final class EnteredSecret {
  private struct Destination: Hashable {
    let binding: SecretBinding
    let type: SecretType
    let keyIDs: [UInt64]
  }

  private var plaintext: Plaintext?
  /// An edit that is planned again must write the same bytes, so that its merge can be recognized.
  private var sealed: [Destination: SealedValue] = [:]

  func sealed(
    as type: SecretType, for binding: SecretBinding, to recipients: [PublicSealingKey],
    settings: Settings
  ) throws -> SealedValue {
    let value: Plaintext = try plaintext ?? Self.read(limit: settings.maximumValueBytes)
    plaintext = value
    guard type.content(of: value) != nil else {
      throw CommandFailure(
        .no, "the value is not a valid JSON \(type.rawValue): use '--type string' to seal any text")
    }
    let destination = Destination(binding: binding, type: type, keyIDs: recipients.map(\.id))
    let result: SealedValue =
      try sealed[destination] ?? SealedValue(sealing: value, as: type, for: binding, to: recipients)
    sealed[destination] = result
    return result
  }

  private static func read(limit: Int) throws -> Plaintext {
    var bytes: [UInt8] = []
    if isatty(STDIN_FILENO) == 1 {
      bytes = try HiddenPrompt.read("Value (one line, not shown): ")
    } else {
      while bytes.count <= limit, let more = try FileHandle.standardInput.read(upToCount: 64 << 10),
        !more.isEmpty
      {
        bytes += more
      }
    }
    guard bytes.count <= limit else {
      throw CommandFailure(.no, "the value is larger than \(limit) bytes (limits.maxValueBytes)")
    }
    guard let text = String(validating: bytes.trimmingPrefix([0xef, 0xbb, 0xbf]), as: UTF8.self),
      !bytes.contains(0)
    else {
      throw CommandFailure(.no, "the value is not valid UTF-8: encode it as base64")
    }
    let value = Plaintext(entered: text)
    guard !value.exposed.isEmpty else {
      throw CommandFailure(.no, "the value is empty: provide it on standard input")
    }
    return value
  }
}
