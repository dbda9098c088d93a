import TestSupport
import Testing

/// True if this user may give a process a network and mounts of its own.
private let mayMakeNamespaces: Bool = (try? execute("unshare", ["-rnm", "true"]))?.status == 0

extension Trait where Self == ConditionTrait {
  /// Skips a test that needs a network and mounts of its own where this user can't have them.
  static var needsNamespaces: Self { .enabled(if: mayMakeNamespaces, "'unshare -rnm' fails here") }
}
