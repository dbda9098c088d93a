import Compiler
import ConfigModel
import Records

/// Prints the status of cluster and sources for people.
struct StatusPrinter {
  var style: HumanRenderer.Style

  private func red(_ text: String) -> String { style.red(text) }

  func show(_ status: ClusterStatus, withMembers: Bool) {
    printHealth(status.cluster)
    if withMembers { printMembers(status.members) }
    print()
    if status.sources.isEmpty {
      print("no source was applied yet: 'configsync apply' or 'configsync run' does it")
    } else {
      printSources(status.sources)
    }
    let idle = status.sources.filter { $0.daemon == nil }.map(\.name)
    if !idle.isEmpty {
      print(
        printableLine(
          "no reconciler follows \(idle.joined(separator: ", ")): 'configsync run' does"))
    }
    for source in status.sources { printTrouble(of: source) }
    if let consumers = status.consumers {
      printConsumers(consumers, style)
    } else {
      print("consumers are not shown: this user may not read \(ReservedKeys.consumers())")
    }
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

  private func printHealth(_ health: ClusterHealth) {
    let leader: String =
      health.hasLeader
      ? "leader \(health.leader?.name ?? "unknown"), revision \(health.revision)" : "no leader"
    let line: String = printableLine("\(health.countsText), \(leader)")
    print("CLUSTER  \(health.isHealthy ? line : red(line))")
    if health.members.count > 1 { print("         \(health.toleranceText)") }
    for problem in health.problems { print(red("  \(printableLine(problem.message))")) }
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

  private func printSources(_ sources: [ClusterStatus.Source]) {
    printTable(
      [["SOURCE", "COMMIT", "REVISION", "STATE", "LAST CHANGE"]]
        + sources.map { source in
          let state = source.state == "running" ? "in step" : source.state
          let time = source.appliedAt.map { ago($0) + " " } ?? ""
          return [
            source.name, String(source.commit.prefix(9)), String(source.revision),
            source.refused.isEmpty ? state : "refused",
            source.author.map { "\(time)by \($0): \(source.subject ?? "")" } ?? "-",
          ].map(printableLine)
        })
  }

  private func printTrouble(of source: ClusterStatus.Source) {
    if let message = source.message {
      print()
      print(
        red(
          printableLine("\(source.name) is \(source.state) since \(source.since ?? ""): \(message)")
        ))
    }
    for refusal in source.refused {
      print()
      print(
        red(
          printableLine(
            "refused \(refusal.commit.prefix(9)) by \(refusal.author): \(refusal.subject)")))
      print("  \(printableLine(refusal.finding))")
    }
  }
}
