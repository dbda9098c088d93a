import Compiler
import RecordModel
import Records

/// Returns the warning that a source's commits are applied without their type marks.
func missingMarkGrant(on prefix: String, of source: String) -> String {
  printableLine(
    "warning: the reconciler of source \(source) lacks readwrite on the prefix '\(prefix)', so consumers guess "
      + "types or get outdated ones")
    + "\n  run 'configsync auth init' again with the same options, or grant that permission to its role"
}

/// Prints the status of cluster and sources for people.
struct StatusPrinter {
  var style: HumanRenderer.Style

  private func red(_ text: String) -> String { style.red(text) }

  func show(_ status: ClusterStatus, withMembers: Bool) {
    printCluster(status.cluster)
    if let backup: BackupRecord = status.health.backup {
      let last: String? = backup.lastSuccess.map { "\(ago($0.time)) on \($0.host): \($0.detail)" }
      print("BACKUP   " + printableLine(last ?? "none yet; the first is due by \(backup.due)"))
    }
    if withMembers { printMembers(status.members) }
    if !status.sources.isEmpty {
      print()
      printSources(status.sources)
      if !status.scopeNotes.isEmpty { print() }
      for note in status.scopeNotes { print(printableLine(note)) }
    } else if status.hasRecords {
      print()
      print(
        ClusterOptions.addressing(
          "no source has been applied yet: run 'configsync apply' or 'configsync run'"))
    }
    for rollout in status.sources.compactMap(\.rollout) where !rollout.isUnhealthy {
      let commits: String = rollout.record.commits.map(\.commit.short).joined(separator: ", ")
      print()
      print(
        printableLine(
          "\(rollout.source) has staged \(commits), not live yet: \(rollout.headline())"))
    }
    for source in status.sources where source.rollout == nil {
      guard let waiting: [CommitID] = source.waiting else { continue }
      print()
      print(
        printableLine("\(source.name) has not applied yet: \(shortList(of: waiting.map(\.short)))"))
    }
    for source in status.sources { printEarlierRefusals(of: source) }
    for source in status.sources {
      guard let prefix = source.missingGrant else { continue }
      print()
      print(missingMarkGrant(on: prefix, of: source.name))
    }
    if let relays: [RelayRecord] = status.relays { printRelays(relays) }
    printConsumers(status.consumers ?? [], style)
    if !status.consumerNotes.isEmpty { print() }
    for note in status.consumerNotes { print(printableLine(note)) }
    printHealth(status.health)
    guard !status.events.isEmpty else { return }
    print()
    printTable(
      [["EVENT", "SOURCE", "REVISION", "TIME", "BY", "COMMIT", ""]]
        + status.events.map { event in
          [
            event.event, event.source, String(event.revision), ago(event.time), event.by ?? "-",
            event.commit.map { String($0.prefix(9)) } ?? "-", event.message,
          ].map(printableLine)
        })
  }

  private func printCluster(_ health: ClusterHealth) {
    let leader: String =
      health.hasLeader
      ? "leader \(health.leader?.name ?? "unknown"), revision \(health.revision)" : "no leader"
    let line: String = printableLine("\(health.countsText), \(leader)")
    print("CLUSTER  \(health.isHealthy ? line : red(line))")
    if health.members.count > 1 { print("         \(health.toleranceText)") }
  }

  private func printHealth(_ health: HealthSummary) {
    print()
    print("HEALTH   \(health.ok ? health.headline : red(health.headline))")
    for problem in health.issues {
      let lines: [String] = problem.lines
      print("  " + red(lines[0]))
      for line in lines.dropFirst() { print("  " + line) }
    }
    for line in (health.warnings ?? []).flatMap(\.warningLines) { print("  " + line) }
    for part in health.unchecked { print("  not checked: \(printableLine(part))") }
  }

  private func printRelays(_ relays: [RelayRecord]) {
    print()
    printTable(
      [["RELAY", "UPSTREAM", "PREFIXES", "CONSUMERS", "LAG"]]
        + relays.map { relay in
          [
            relay.name, relay.presence == .missing ? "-" : relay.parent ?? "cluster",
            relay.prefixes.joined(separator: ","),
            String(relay.consumers),
            relay.presence == .missing
              ? "missing" : relay.lagSeconds == 0 ? "in sync" : "up to \(relay.lagSeconds)s",
          ].map(printableLine)
        })
  }

  private func printMembers(_ members: [ClusterStatus.Member]) {
    print()
    printTable(
      [["ENDPOINT", "MEMBER", "ROLE", "REVISION", "TERM"]]
        + members.map { member in
          [
            member.endpoint, printableLine(member.name ?? member.member ?? "-"),
            member.role?.rawValue ?? "-",
            member.revision.map(String.init) ?? "-", member.term.map { String($0) } ?? "-",
          ]
        })
  }

  /// Prints the open refusals other than the one among the problems.
  private func printEarlierRefusals(of source: ClusterStatus.Source) {
    for refusal in source.refused where refusal.commit != source.brokenBy && !refusal.isUnrelated {
      let line: String =
        "\(source.name) also refused \(refusal.commit.prefix(9)) by \(refusal.author): \(refusal.subject)"
      print()
      print(red(printableLine(line)))
      print("  \(printableLine(refusal.finding))")
    }
  }

  private func printSources(_ sources: [ClusterStatus.Source]) {
    printTable(
      [["SOURCE", "COMMIT", "REVISION", "STATE", "LAST POLL", "LIVE COMMIT"]]
        + sources.map { source in
          let time: String = source.appliedAt.map { " " + ago($0) } ?? ""
          return [
            source.name, String(source.commit.prefix(9)), String(source.revision),
            HealthReport.stateText(for: source.summary),
            source.lastPoll.map { ago($0) } ?? "-",
            source.author.map { "applied\(time) by \($0): \(source.subject ?? "")" } ?? "-",
          ].map(printableLine)
        })
  }
}
