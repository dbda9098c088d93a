package import Compiler
package import RecordModel
import Sealing

extension KeySpace {
  /// Returns a warning for each file with a value that is not sealed to the keys in that file's
  /// public key file, or whose `sealTo` names a missing file.
  package func outdatedSeals(in tree: SourceTree, settings: Settings) -> [Diagnostic] {
    let keyFiles = PublicKeyFiles(in: tree, settings: settings)
    var reported: Set<[String]> = []
    // Iterating over the items would copy each one.
    let templates: [SecretTemplate] = items.runs.flatMap { run in
      run.values.indices.compactMap { run.values[$0].secret }
    }
    return templates.flatMap(\.value.secrets).compactMap { secret, span in
      guard case .sealed(let value) = secret,
        let mismatch: SealMismatch = keyFiles.mismatch(of: value, in: span.file),
        reported.insert([span.file, mismatch.message]).inserted
      else { return nil }
      return Diagnostic(
        .secretUnchecked, .warning, at: span, "the value is \(mismatch.message)",
        hint: mismatch.hint)
    }
  }
}
