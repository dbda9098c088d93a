import Checkout
package import GitSource
import Reconciler
import RecordModel
package import Records

/// The sources that a commit reaches: all of the same repository and directory, in every cluster that the command can see.
package struct ReachedSources: Sendable {
  /// The chosen sources come first, then the rest of the current cluster, and then the other clusters.
  package private(set) var all: [ReachedSource]
  /// The other clusters that could not be read.
  package private(set) var gaps: [ClusterGroup.Gap] = []
  /// The reason why the current cluster's other sources are unknown; nil if they are known.
  private(set) var peerFailure: String?
  let group: ClusterGroup
  /// False if the current cluster doesn't respond, or has no source for the repository.
  let hasChosenSource: Bool

  /// - Parameters:
  ///   - chosen: the source of the current cluster that the command is about.
  ///   - destination: the files that the commit is for, which count if no source was chosen.
  package init(
    of chosen: SourceStatus?, or destination: SourceOrigin? = nil, clone: GitRepository?,
    in group: ClusterGroup
  ) async {
    self.group = group
    hasChosenSource = chosen != nil
    let origin: SourceOrigin? = chosen.map { SourceOrigin(of: $0, clone: clone) } ?? destination
    let search: @Sendable (ClusterSession) async throws -> [SourceStatus] = { session in
      guard let origin else { return [] }
      return try await session.records.sources(sharingFilesWith: origin, clone: clone)
    }
    async let others = group.askOthers(search)
    var local: [SourceStatus] = [chosen].compactMap(\.self)
    do {
      if chosen?.scope.only.isAll == false { local += try await group.current.read(search) }
    } catch {
      // A team may be allowed to read only the records of its own source.
      peerFailure = oneLine("\(error)")
    }
    all = local.uniqued(by: \.name).map {
      ReachedSource(status: $0, cluster: group.current, isInCurrentCluster: true)
    }
    for (cluster, sources) in await others.answers {
      all += sources.filter { !$0.followsCheckout }.map {
        ReachedSource(status: $0, cluster: cluster, isInCurrentCluster: false)
      }
    }
    gaps = await others.gaps
  }

  /// The source that the command was given or has found; nil if there is none.
  var chosen: ReachedSource? { hasChosenSource ? all.first : nil }

  /// The warnings about sources that could not be listed.
  package var warnings: [String] {
    (peerFailure.map { ["other sources were not checked: " + $0] } ?? [])
      + gaps.map(\.warning)
  }
}
