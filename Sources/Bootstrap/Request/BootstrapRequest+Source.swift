import Checkout
import ConfigModel

extension BootstrapRequest {
  /// Applies `--source` and `--only`. The state must already have the value of `--seal-to`.
  ///
  /// - Parameter repositoryName: the name in configsync.yaml, which is the source's by default.
  func updateSource(of state: inout BootstrapState, repositoryName: String) throws {
    guard state.phase != .running || source == nil || source == state.source else {
      throw OperationError(
        .refused, "this cluster's source is named '\(state.source)', and can't be renamed")
    }
    let ownName: String? = source ?? (state.secretRepository == nil ? nil : state.source)
    state.source = ownName ?? repositoryName
    state.secretRepository = ownName == nil ? nil : repositoryName
    if let only { state.only = only.stored }
    guard state.only == nil || ownName != nil else {
      throw OperationError(
        .unknown,
        "--only requires --source, with a name that no other cluster's source has, such as staging")
    }
    guard state.only == nil || state.sealTo != nil else {
      throw OperationError(
        .unknown,
        "--only requires --seal-to, with the public key file of this cluster's secrets, such as staging.pub"
      )
    }
  }
}

extension BootstrapState {
  /// Returns the prefix of the source's keys, for its roles and relays.
  ///
  /// - Parameter declared: the prefix in configsync.yaml.
  /// - Throws: `OperationError` if an entry of `only` can't match a key under that prefix.
  func sourcePrefix(within declared: ConfigPath) throws -> ConfigPath {
    for entry in only ?? [] where !KeyFilter(stored: [entry]).overlaps(prefix: declared.inside) {
      throw OperationError(
        .refused,
        "--only \(entry) matches no key: write the full prefix, which begins with \(declared.inside)"
      )
    }
    return KeyFilter(stored: only).prefix(within: declared)
  }
}
