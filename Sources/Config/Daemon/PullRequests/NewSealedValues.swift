import Compiler
import RecordModel

/// The sealed values that a change adds to a source's keys. None of them is opened.
struct NewSealedValues {
  private var values: [(key: ConfigPath, value: SealedValue, span: SourceSpan)] = []

  init(from old: KeySpace, to new: KeySpace) {
    for change in KeySpaceDiff(from: old, to: new).changes {
      let known: [Secret] = change.old?.secret?.value.secrets.map(\.secret) ?? []
      for (secret, span) in change.new?.secret?.value.secrets ?? [] where !known.contains(secret) {
        if case .sealed(let value) = secret { values.append((change.key, value, span)) }
      }
    }
  }

  var isEmpty: Bool { values.isEmpty }

  /// Returns an error for each value that is sealed to none of the source's keys.
  func errors(given keyIDs: Set<UInt64>) -> [Diagnostic] {
    values.filter { keyIDs.isDisjoint(with: $0.value.recipients.map(\.keyID)) }.map {
      Diagnostic(
        .secretUnopened, at: $0.span,
        "'\($0.key)' is sealed to none of this source's keys; see 'sealTo'")
    }
  }
}
