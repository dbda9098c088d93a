package import RecordModel

extension SourceStatus {
  package func publishes(_ key: ConfigPath) -> Bool { headRecord?.publishes(key) == true }
}

extension SourceScope {
  /// The value of `access` in output; nil for the default.
  package var accessSetting: String? { ignoresAccess ? "ignore" : nil }

  /// Returns the command that applies a source with this scope.
  package func applyCommand(for source: String) -> String {
    "configsync apply --source \(source)" + (self == .whole ? "" : " " + flags)
  }

  /// The settings for people, such as `only: /staging/`; nil for a whole source.
  package var summary: String? {
    let parts: [String] = [
      only.stored.map { "only: " + $0.map { oneLine($0) }.joined(separator: ", ") },
      accessSetting.map { "access: " + $0 },
    ].compactMap(\.self)
    return parts.isEmpty ? nil : parts.joined(separator: "; ")
  }
}

/// The running consumers that can't be canaries of a source, because its filter has made its prefix narrower than theirs.
package struct WiderConsumers: Sendable {
  /// Sorted.
  package let instances: [String]
  private let source: String
  private let prefix: ConfigPath

  /// - Returns: nil if there are none, or if the source has no filter.
  package init?(
    among consumers: [ConsumerRecord], of source: String, only: KeyFilter, prefix: ConfigPath
  ) {
    let wider: [ConsumerRecord] = consumers.filter {
      $0.prefix.utf8.count < prefix.inside.utf8.count
        && prefix.inside.utf8.starts(with: $0.prefix.utf8)
    }
    guard !only.isAll, !wider.isEmpty else { return nil }
    instances = Set(wider.map(\.instance)).sorted()
    self.source = source
    self.prefix = prefix
  }

  package var note: String {
    "consumers of a wider prefix than \(prefix.inside) can't be canaries in rollouts of source \(source): "
      + shortList(of: instances.map { oneLine($0, bytes: HealthLimits.nameBytes) })
  }
}
