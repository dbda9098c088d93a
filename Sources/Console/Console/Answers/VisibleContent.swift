import Compiler
import StoreModel

/// A key's content that has passed `Redactor`. Answers accept no other.
struct VisibleContent: Hashable, Sendable {
  let content: StoredItem.Content

  /// - Parameter keys: the versions of each key, oldest first.
  static func all(_ keys: [(key: KeyBytes, versions: [StoredItem.Content])], by redactor: Redactor)
    -> [[VisibleContent]]
  {
    let shown: [[VisibleValue?]] = redactor.redact(
      keys.map { key, versions in
        (
          key,
          versions.map {
            if case .bytes(let bytes) = $0 {
              .plain(bytes)
            } else {
              $0 == .sealed ? .encrypted : nil
            }
          }
        )
      })
    return zip(keys, shown).map { key, values in
      zip(key.versions, values).map {
        VisibleContent($1 == nil || $1?.bytes == $0.bytes ? $0 : .sealed)
      }
    }
  }

  private init(_ content: StoredItem.Content) { self.content = content }
}

extension Viewer {
  var redactor: Redactor { Redactor { ledger.hasSecret(at: $0) || reader.encrypts($0) } }

  /// - Parameter later: a later version of the key.
  func redacted(
    _ content: StoredItem.Content, of key: KeyBytes, before later: StoredItem.Content = .absent
  ) -> VisibleContent {
    VisibleContent.all([(key, [content, later])], by: redactor)[0][0]
  }
}
