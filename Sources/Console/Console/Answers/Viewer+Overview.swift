import RecordModel
import Records
import StoreModel

extension Viewer {
  /// A page of the services by environment.
  struct Overview: Encodable {
    struct Row: Encodable {
      let name: String
      let cells: [Cell]
    }

    struct Cell: Encodable {
      enum State: String, Encodable { case problem, approval, rollout, healthy, unknown }

      let environment: String
      let path: String
      let state: State
      let instances: Int
      /// The keys whose values differ from `baseline`; nil in its own cell, and if they can't be compared. Secrets count as equal.
      var differences: Int?
      var baseline: String?
    }

    /// The environments of the page's services, in the order of `layers` as far as that is known.
    var columns: [String] = []
    var rows: [Row] = []
    /// The number of all services.
    let total: Int
    /// False if the search for services has ended at its limit.
    let isComplete: Bool
    /// The value of `after` for the next page; nil on the last one.
    var next: Int?
  }

  /// The facts that all cells of a page share.
  private struct Surroundings {
    let consumers: [[ConsumerRecord]]
    /// The prefixes of the consumers with a problem, and the keys that have drifted.
    let troubled: PrefixIndex
    /// The sources whose commits can go live.
    let working: Set<String>
    /// The staged prefixes of the rollouts, by the state that they give a service.
    let staged: [(state: Overview.Cell.State, prefixes: PrefixIndex)]

    /// Returns the state of a service that has a problem or a rollout; otherwise nil.
    func state(of place: ServicePlace) -> Overview.Cell.State? {
      troubled.hasAny(inside: place)
        ? .problem : staged.first { $0.prefixes.overlaps(place) }?.state
    }
  }

  /// Answers `services?after`.
  func overview(_ query: Query, health: HealthTable) async throws -> Overview {
    let (places, isComplete) = try await servicePlaces()
    let surroundings: Surroundings = try await surroundings(health: health)
    let byName: [[ServicePlace]] = Dictionary(grouping: places, by: \.service)
      .sorted { $0.key < $1.key }.map(\.value)
    let ranks: [Int] = byName.map { service in
      let states: [Overview.Cell.State] = service.compactMap(surroundings.state)
      return states.contains(.problem) ? 0 : states.contains(.approval) ? 1 : 2
    }
    let services: [[ServicePlace]] = zip(byName, ranks).sorted { $0.1 < $1.1 }.map(\.0)
    let start: Int = min(try query.number("after") ?? 0, services.count)
    var page = Overview(total: services.count, isComplete: isComplete)
    var budget: Int = ConsoleLimits.scannedKeys
    for service in services[start...].prefix(ConsoleLimits.services) where budget > 0 {
      let ordered: [ServicePlace] =
        service.filter(\.isProduction) + service.filter { !$0.isProduction }
      page.rows.append(
        try await row(
          of: Array(ordered.prefix(ConsoleLimits.environments)), in: surroundings, budget: &budget))
    }
    page.rows = try page.rows.fitting()
    var seen: Set<String> = []
    page.columns = inOrderOfLayers(
      page.rows.flatMap(\.cells).map(\.environment).filter { seen.insert($0).inserted },
      name: \.self)
    page.next = start + page.rows.count < services.count ? start + page.rows.count : nil
    return page
  }

  /// Sorts environments as `layers` lists them. The others follow in their given order.
  func inOrderOfLayers<Element>(_ environments: [Element], name: (Element) -> String) -> [Element] {
    let listed: [String] = sources.flatMap { repositories[$0.name]?.known.environments ?? [] }
    return environments.sorted {
      listed.firstIndex(of: name($0)) ?? .max < listed.firstIndex(of: name($1)) ?? .max
    }
  }

  private func place(of item: StoredItem) -> ServicePlace? {
    ServicePlace(
      of: item.key.text, sourcePrefix: ledger.source(of: item.key)?.prefix ?? "/",
      isDocument: item.content.bytes.first == UInt8(ascii: "{"))
  }

  /// Finds the services among the visible keys. It skips the rest of a service's prefix after each read.
  private func servicePlaces() async throws -> (places: [ServicePlace], isComplete: Bool) {
    var found: [ServicePlace] = []
    var seen: Set<ServicePlace> = []
    var rest: KeySpan? = .all
    for _ in 0..<ConsoleLimits.serviceCells where found.count < ConsoleLimits.serviceCells {
      guard let span: KeySpan = rest else { break }
      try Task.checkCancellation()
      let page: [StoredItem] = try await items(in: span, at: now, limit: ConsoleLimits.surveyedKeys)
      let places: [ServicePlace?] = page.map(place)
      found += places.compactMap(\.self).filter { seen.insert($0).inserted }
      guard page.count == ConsoleLimits.surveyedKeys, let last: StoredItem = page.last else {
        return (found, true)
      }
      let done: KeySpan? = places[places.count - 1].flatMap { place in
        place.isFlat ? nil : Self.span(of: place.path)
      }
      // A key that is no UTF-8 lies outside the span of its path.
      rest = (done?.contains(last.key) == true ? done?.end : last.key + [0]).map {
        KeySpan(from: $0, to: nil)
      }
    }
    return (found, rest == nil)
  }

  private func surroundings(health: HealthTable) async throws -> Surroundings {
    let report: HealthReport = try await report(health)
    let drifted: [String] = sources.flatMap { $0.status.state?.keys ?? [] }.map(\.key).filter {
      visible.contains(Array($0.utf8))
    }
    let rollouts: [RolloutStatus] = sources.compactMap(\.status.rollout)
    let staged: [(Overview.Cell.State, PrefixIndex)] = rollouts.map { rollout in
      let state: Overview.Cell.State =
        switch rollout.phase {
        case .failed, .stalled: .problem
        case .approval: .approval
        case .baking, .passed: .rollout
        }
      return (state, PrefixIndex(rollout.record.commits.flatMap(\.folders)))
    }
    return Surroundings(
      consumers: Array(
        Dictionary(grouping: (report.consumers ?? []).filter(\.counts)) { $0.key ?? $0.prefix }
          .values),
      troubled: PrefixIndex(report.problems.flatMap { $0.prefixes ?? [] } + drifted),
      working: Set(sources.map(\.status).filter(report.isWorking).map(\.name)), staged: staged
    )
  }

  /// - Parameter places: those of one service. The first is the baseline.
  private func row(of places: [ServicePlace], in surroundings: Surroundings, budget: inout Int)
    async throws -> Overview.Row
  {
    var cells: [Overview.Cell] = []
    var values: [[KeyBytes: StoredItem.Content]?] = []
    for place in places {
      let span: KeySpan = Self.span(of: place.path)
      let all: [StoredItem] = try await items(in: span, at: now, limit: ConsoleLimits.matches + 1)
      budget -= all.count
      let own: [StoredItem] = all.filter { !place.isFlat || self.place(of: $0) == place }
      let isWhole: Bool = all.count <= ConsoleLimits.matches
      cells.append(cell(at: place, in: surroundings))
      // A prefix that is only partly readable would seem to lack keys.
      values.append(
        isWhole && visible.covers(span)
          ? Dictionary(own.map { (Array($0.key.dropFirst(span.start.count)), $0.content) }) { $1 }
          : nil)
    }
    for index in cells.indices.dropFirst() {
      guard let baseline = values[0], let own = values[index] else { continue }
      let names: Set<KeyBytes> = Set(baseline.keys).union(own.keys).filter {
        baseline[$0] != own[$0]
      }
      cells[index].differences = names.count
      cells[index].baseline = places[0].environment
    }
    return Overview.Row(name: places[0].service, cells: cells)
  }

  private func cell(at place: ServicePlace, in surroundings: Surroundings) -> Overview.Cell {
    let span: KeySpan = Self.span(of: place.path)
    // A consumer of a wider prefix, such as a backup, is no evidence that this service runs.
    let own: [[ConsumerRecord]] = surroundings.consumers.filter { group in
      [group[0].prefix, group[0].key].contains(place.path)
        || !place.isFlat && span.contains(Array(group[0].prefix.utf8))
    }
    let instances: Int = ConsumerRecord.countInstances(of: own.flatMap(\.self))
    // If its source is held up, or the user may not read that source's records, the service may lack a commit.
    let isKnown: Bool =
      instances > 0
      && ledger.source(of: span.start).map { surroundings.working.contains($0.name) } != false
    let state: Overview.Cell.State =
      surroundings.state(of: place) ?? (isKnown ? .healthy : .unknown)
    return Overview.Cell(
      environment: place.environment, path: place.path, state: state, instances: instances)
  }
}
