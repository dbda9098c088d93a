package import Checkout
package import Compiler
package import ConfigSyncClient
package import Reconciler

extension SourceReconciler {
  /// Creates a reconciler from a Git repository into a store behind the etcd API.
  package init(
    _ source: GitConfigSource, into client: ConfigClient, cache: CompileCache,
    secrets: SecretSettings, rollout: RolloutOptions = RolloutOptions()
  ) {
    var target = EtcdConfigTarget(client)
    target.allowsUnencrypted = secrets.allowsUnencrypted
    self.init(
      source: source, target: target, clock: .system, cache: cache,
      secrets: secrets.access(beside: client))
    self.rollout = rollout
  }
}
