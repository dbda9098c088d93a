import RecordModel

/// The choice of the canaries.
extension CanaryCensus {
  /// Chooses the entries of each group's selection, and marks the instances that they select.
  mutating func select(under faults: FaultVerdicts) {
    var earlier: Set<Int64> = []
    var current: Set<Int64> = []
    let paused = Set(groups.filter { faults[$0].isPaused }.map(\.commit))
    for index in groups.indices where groups[index].isStaged && groups[index].commit != nil {
      let numbers: [Int] = chooseEntries(ofGroup: index, under: faults[groups[index]])
      // A canary of any of a commit's prefixes would have the whole commit.
      if paused.contains(groups[index].commit) { groups[index].entries = [] }
      for (number, entry) in zip(numbers, groups[index].entries) {
        let owners: [Int64] = groups[index].instances.filter { $0.isSelected(by: entry) }
          .flatMap(\.processes).map(\.owner)
        if number == rollout.step { current.formUnion(owners) } else { earlier.formUnion(owners) }
      }
    }
    for index in groups.indices { groups[index].mark(earlier: earlier, current: current) }
    addCompanions()
  }

  /// - Returns: the number of each entry's step.
  private mutating func chooseEntries(ofGroup index: Int, under verdict: FaultVerdict) -> [Int] {
    let group: Group = groups[index]
    var stored = (group.stored?.entries ?? []).filter { $0.isDerived != true }[...]
    var numbers: [Int] = []
    for (number, step) in zip(1..., rollout.settings.steps) where step.applies(to: group.prefix) {
      let matching: [Instance] = group.instances.filter { $0.has(labels: step.labels) }
      reachable.formUnion(matching.map(\.id))
      guard number <= rollout.step else { continue }
      let previous: Selection.Entry? = stored.popFirst()
      // The draws of a few instances say nothing about the share that a threshold selects among the others.
      let choice = CanaryChoice(
        for: step, among: group.terseRelay == nil ? matching : [], after: previous,
        without: verdict.leftOut, namesakes: verdict.namesakes)
      var entry: Selection.Entry = group.terseRelay == nil ? choice.entry : previous ?? choice.entry
      if group.isVacant { entry = Selection.Entry(labels: step.labels, threshold: .max) }
      // A canary that is down keeps its place, or a bad commit would go from one instance to the next.
      if !verdict.down.isEmpty, let previous, entry.threshold >= previous.threshold {
        entry = previous
      }
      numbers.append(number)
      groups[index].entries.append(entry)
      groups[index].sharedName = choice.sharedName
    }
    if !verdict.down.isEmpty, group.terseRelay == nil {
      groups[index].addReplacements(for: verdict.down, without: verdict.leftOut)
    }
    return numbers
  }

  /// Lists the canaries whose followers would otherwise get only a part of the commit, or none of it.
  private mutating func addCompanions() {
    // A sidecar follows all its prefixes together, whereas a library asks for each one separately.
    var informed: Set<Int64> = []
    var missed: [[Process]] = []
    for group in groups {
      let processes: [Process] = group.instances.filter(\.isSelected).flatMap(\.processes)
      missed.append(
        processes.filter { process in
          let isSelected: Bool = group.entries.contains {
            process.ownProfile.map($0.selects) == true
          }
          if isSelected, !process.isLibrary { informed.insert(process.owner) }
          return !isSelected
        })
    }
    for (index, processes) in missed.enumerated() {
      let draws = Set(processes.filter { !informed.contains($0.owner) }.compactMap(\.profile?.draw))
      groups[index].companions = Array(draws.sorted().prefix(MonitorLimits.listedDraws))
      // Another program with the same name has the same draw.
      for position in groups[index].instances.indices
      where groups[index].instances[position].profile.map({ draws.contains($0.draw) }) == true {
        groups[index].instances[position].isSelected = true
      }
    }
  }
}

extension CanaryCensus.Group {
  fileprivate mutating func mark(earlier: Set<Int64>, current: Set<Int64>) {
    for (index, instance) in instances.enumerated() {
      let isEarlier: Bool = instance.processes.contains { earlier.contains($0.owner) }
      let isCurrent: Bool = instance.processes.contains { current.contains($0.owner) }
      instances[index].isSelected = isEarlier || isCurrent
      instances[index].isAdded = isCurrent && !isEarlier
    }
  }

  /// Adds a canary to each service that has too few, while the entries can't grow.
  fileprivate mutating func addReplacements(for down: DownCanaries, without leftOut: Set<Draw>) {
    let services = Dictionary(grouping: instances.filter { !down.contains($0) }, by: \.service).map
    { ($0.key.id, $0.value) }
    for (service, members) in services.sorted(by: { $0.0 < $1.0 }) {
      let spare: [CanaryCensus.Instance] = members.filter { instance in
        !entries.contains { instance.isSelected(by: $0) }
      }
      guard members.count - spare.count < down.canariesNeeded(by: service) else { continue }
      for (index, entry) in entries.enumerated().reversed() {
        guard entry.kept?.count ?? 0 < MonitorLimits.listedDraws,
          let draw: Draw = spare.filter({ $0.has(labels: entry.labels) && !$0.rejectsLive })
            .compactMap(\.profile?.draw)
            .filter({ !leftOut.contains($0) && entry.excluded?.contains($0) != true }).min()
        else { continue }
        entries[index].kept = ((entry.kept ?? []) + [draw]).sorted()
        break
      }
    }
  }
}
