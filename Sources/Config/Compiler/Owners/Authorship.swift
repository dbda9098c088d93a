package import ConfigModel

/// The authors of merged commits, each as a list of addresses. A change passes `owners` if all its authors
/// own it, whoever has merged it.
package struct Authorship: Sendable {
  package var all: [[String]] = []
  /// The authors of each changed key, as `blame` finds them.
  package var byKey: [ConfigPath: [[String]]] = [:]
  /// The authors of configsync.yaml and access.yaml.
  package var byFile: [String: [[String]]] = [:]

  package init() {}
}
