package import RecordModel

extension PresenceRecord {
  private static let deliveryEnd: String =
    "The next delivery, or a restart of the reconciler, ends this"

  /// Returns the problems with the Git provider: destinations that lack the source's commit statuses, and unknown
  /// owners. These hold up no commit, so `SourceStatus.problems(now:)` and the waits leave them out.
  package func deliveryProblems(of source: String) -> [HealthProblem] {
    let owners: [HealthProblem] = (unknownOwners ?? []).map {
      HealthProblem(
        cause: .ownerUnknown, source: source,
        message: "an owner of source \(source) can't be resolved, so its reviews don't count",
        detail: oneLine($0),
        fix:
          "give the reconciler's token the permission, or restore the name at the Git provider until "
          + "its owners have approved the new one in 'owners'")
    }
    return owners
      + (failingDestinations ?? []).filter(\.getsStatuses).map {
        HealthProblem(
          cause: .statusesFailing, source: source,
          message:
            "the commit statuses of source \(source) have been failing since \(oneLine($0.since)), "
            + "so a required check blocks every merge",
          detail: oneLine("\($0.position) (\($0.name)): \($0.reason)", bytes: 2048),
          fix:
            "check the token or the GitHub App, which must be able to set statuses and to read pull requests. "
            + "The token's file is read for each request. \(Self.deliveryEnd)")
      }
  }

  /// Returns a warning for each chat, dashboard or webhook that lacks events.
  var deliveryWarnings: [HealthProblem] {
    (failingDestinations ?? []).filter { !$0.getsStatuses }.map {
      HealthProblem(
        cause: .notificationsFailing,
        message: oneLine(
          "notifications to \($0.position) (\($0.name)) have been failing since \($0.since)"),
        detail: oneLine($0.reason),
        fix: "check that destination's URL and token. \(Self.deliveryEnd)")
    }
  }
}
