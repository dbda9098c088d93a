import RecordModel
import StoreModel

/// The text that a role without access to secrets gets in their place. It is for people, and no program may get it.
extension ConfigKeys {
  /// The first key whose secret is masked; nil if there is none.
  var maskedKey: String? {
    all.lazy.compactMap { layer in
      layer.own?.isMasked == true
        ? layer.ownKey
        : layer.entries.filter(\.value.isMasked).keys.min().map { layer.prefix + $0.description }
    }.first
  }

  /// - Throws: `ConfigRejection` if a secret is masked.
  package func checkIsUnmasked() throws {
    guard let key: String = maskedKey else { return }
    throw ConfigRejection(
      "it is a secret, which this user may not read: give it a role with 'as: service' in access.yaml",
      key: key)
  }
}

extension ConfigKeys.Entry {
  fileprivate var isMasked: Bool { isSecret && bytes.elementsEqual(Plaintext.redacted.utf8) }
}
