package import RecordModel
import Sealing

extension KeySpace {
  /// Returns a warning for each file with a value that is sealed to other keys than the source's current ones.
  package func outdatedSeals(in tree: SourceTree) -> [Diagnostic] {
    // `secret status` reports a file that can't be read.
    guard let bytes: [UInt8] = try? tree.file(at: KeyFile.publicName)?.bytes(),
      let current: Set<UInt64> = try? Set(
        KeyFile.publicKeys(in: String(decoding: bytes, as: UTF8.self)).map(\.id))
    else { return [] }
    var files: Set<String> = []
    return items.flatMap { $0.value.secret?.value.secrets ?? [] }.compactMap { secret, span in
      guard case .sealed(let value) = secret, Set(value.recipients.map(\.keyID)) != current,
        files.insert(span.file).inserted
      else { return nil }
      return Diagnostic(
        .secretUnchecked, .warning, at: span,
        "the value is sealed to keys other than those in \(KeyFile.publicName)",
        hint: "run 'configsync secret rotate'")
    }
  }
}
