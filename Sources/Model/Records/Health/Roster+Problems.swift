import ConfigModel
package import RecordModel

extension Roster {
  /// Names the silent instances; nil if there are none.
  package var silence: String? {
    guard !silent.isEmpty else { return nil }
    let route: String =
      silent[0].relay.map { " via relay " + oneLine($0, bytes: HealthLimits.nameBytes) } ?? ""
    let names: [String] = silent.map { oneLine($0.name, bytes: HealthLimits.nameBytes) }
    return
      "consumer \(shortList(of: names, limit: 10)) of \(oneLine(prefix)) stopped reporting\(route), and may miss commits"
  }

  /// Names the visitors; nil if there are none.
  package var visitorNote: String? {
    guard !visitors.isEmpty else { return nil }
    let names: [String] = visitors.map { oneLine($0, bytes: HealthLimits.nameBytes) }
    return "\(shortList(of: names, limit: 10)) of \(oneLine(prefix)): "
      + "a process in a terminal is a visitor; if it is a service, pass --program or the library's option"
  }

  /// The facts that may hide a failure, although they are no problem: records that share a name, and crashing pods.
  package var caveats: [String] {
    let sinks: Set<String> = Set(instances(.running).filter { $0.isPermanent == true }.map(\.name))
    let names: [InstanceName] = running.filter { $0.instances == nil }.map(\.qualifiedName)
    let shared: [String] = Dictionary(grouping: names, by: \.self)
      .filter { $0.value.count > 1 && !sinks.contains($0.key.name) }.keys.map(\.name).sorted()
      .map { oneLine($0, bytes: HealthLimits.nameBytes) }
    let namesakes: String =
      "several records of \(oneLine(prefix)) are named \(shortList(of: shared, limit: 10)), "
      + "so a process was killed and restarted, or instances share a name"
    let crashes: [String] = running.filter { $0.firstPrefix == nil }.compactMap { sink in
      sink.crashingPods.map {
        "sink \(oneLine(sink.instance, bytes: HealthLimits.nameBytes)) has pods that keep crashing: "
          + oneLine($0)
      }
    }
    return (shared.isEmpty ? [] : [namesakes]) + crashes
  }

  /// Returns a problem for each sink that runs twice. One process would hide the end of the other.
  func namesakeProblems(among consumers: [ConsumerRecord]) -> [HealthProblem] {
    instances(.running).filter { entry in
      entry.isPermanent == true
        && consumers.count { $0.prefix == prefix && $0.instance == entry.name } > 1
    }.map { entry in
      HealthProblem(
        cause: .consumerDuplicate,
        message:
          "several sinks of \(oneLine(prefix)) are named \(oneLine(entry.name, bytes: HealthLimits.nameBytes)), so the loss of one would go unnoticed",
        fix:
          "give each sink its own name. The record of a killed process expires after --record-ttl",
        prefixes: [prefix])
    }
  }

  /// Returns nil unless a sink is silent, or all instances are.
  package var silenceProblem: HealthProblem? {
    guard let silence,
      let first: RecentInstance = silent.first(where: {
        $0.isPermanent == true || !hasRunningInstance
      })
    else { return nil }
    return HealthProblem(
      cause: .consumerMissing, message: silence,
      fix: "check the instance and its network. If it is permanently gone, "
        + HealthProblem.removalByOthers,
      prefixes: [prefix], removableKey: key(of: first))
  }
}

extension Roster.Failure {
  package var text: String {
    let name: String = oneLine(instance.name, bytes: HealthLimits.nameBytes)
    let keys: String =
      record.commits?.running.map { "the keys of commit \($0.commit.short)" } ?? "the latest keys"
    return isRepeated
      ? "a program of \(oneLine(instance.prefix)) keeps failing on \(keys), last as \(name)"
      : "consumer \(name) of \(oneLine(instance.prefix)) has failed on \(keys), and has not returned"
  }

  /// Nil for a single failure, unless it has left the service without an instance.
  package var problem: HealthProblem? {
    guard isRepeated || isOutage else { return nil }
    let undo: String =
      record.commits?.running.map { "run '\($0.rollbackCommand)'" }
      ?? "undo the change"
    return HealthProblem(
      cause: .consumerFailing, message: text,
      fix: "read the program's log. If the keys are the cause, " + undo, prefixes: [instance.prefix]
    )
  }
}
