import StoreModel

/// Finds a member that can serve a request, by racing probes.
///
/// One endpoint gets a head start. Once it fails or its time is up, all addresses of all endpoints
/// are probed at once, and the first to pass wins. While any probe is pending, names are resolved
/// again and failed addresses retried at the same interval.
struct EndpointSearch: Sendable {
  enum Outcome: Sendable {
    case found(Connection)
    /// No member has a leader, but this one responds.
    case leaderless(Connection)
    case failed([ClientError])
  }

  private enum Step: Sendable {
    case resolve(endpoint: Int)
    case probe(Connection)
    case wait
  }

  private enum Event: Sendable {
    case resolved(endpoint: Int, Result<[Connection], ClientError>)
    case probed(Connection, failure: ClientError?)
    case waited
  }

  private let pool: ConnectionPool
  private let requirement: Connection.Requirement
  private let timeLimit: Duration
  /// The positions of the endpoints to search; the first gets the head start.
  var endpoints: [Int]
  var excluded: Set<Connection.Target> = []
  var headStart: Duration = FailoverLimits.headStart
  /// True if a member without a leader is better than none.
  var acceptsLeaderless: Bool = false

  private var resolving: Set<Int> = []
  private var probing: [Connection] = []
  /// The addresses probed in this interval.
  private var attempted: Set<Connection.Target> = []
  private var hasWidened: Bool = false
  private var failures: [ClientError] = []
  private var leaderless: Connection?

  init(pool: ConnectionPool, requirement: Connection.Requirement, timeLimit: Duration) {
    self.pool = pool
    self.requirement = requirement
    self.timeLimit = timeLimit
    endpoints = pool.searchOrder
  }

  /// - Parameter first: the connection that gets the head start; nil for the first endpoint.
  func run(startingWith first: Connection? = nil) async -> Outcome {
    let start: ContinuousClock.Instant = .now
    return await withTaskGroup(of: Event.self) { group in
      defer { group.cancelAll() }
      var search: EndpointSearch = self
      var steps: [Step] = search.begin(with: first) + [.wait]
      while !search.resolving.isEmpty || !search.probing.isEmpty {
        for step in steps { group.addTask { await self.perform(step) } }
        guard let event: Event = await group.next(), !Task.isCancelled else { break }
        if case .probed(let connection, failure: nil) = event { return .found(connection) }
        if case .waited = event, search.isOver(after: start.duration(to: .now)) { break }
        steps = search.handle(event)
      }
      return search.outcome
    }
  }

  private func perform(_ step: Step) async -> Event {
    switch step {
    case .resolve(let endpoint):
      return .resolved(endpoint: endpoint, await pool.connect(to: endpoint))
    case .probe(let connection):
      return .probed(connection, failure: await connection.probe(for: requirement))
    case .wait:
      // `run` notices a cancellation.
      try? await Task.sleep(for: min(headStart, timeLimit))
      return .waited
    }
  }

  // MARK: - Decisions

  private mutating func begin(with first: Connection?) -> [Step] {
    if let first, !excluded.contains(first.target) { return probe([first]) }
    return resolve(Array(endpoints.prefix(1)))
  }

  private mutating func handle(_ event: Event) -> [Step] {
    switch event {
    case .resolved(let endpoint, .success(let connections)):
      resolving.remove(endpoint)
      let steps: [Step] = probe(connections)
      return steps.isEmpty ? widen() : steps
    case .resolved(let endpoint, .failure(let failure)):
      resolving.remove(endpoint)
      note(failure)
      return widen()
    case .probed(let connection, let failure):
      probing.removeAll { $0 === connection }
      if let failure { note(failure) }
      if failure?.cause == .noLeader { pool.noteLeaderless(connection) }
      if failure?.cause == .noLeader, leaderless == nil { leaderless = connection }
      return widen()
    case .waited:
      attempted = []
      hasWidened = false
      return widen() + [.wait]
    }
  }

  /// Extends the search to all endpoints. Open connections do not wait for a DNS lookup.
  private mutating func widen() -> [Step] {
    guard !hasWidened else { return [] }
    hasWidened = true
    let endpoints: [Int] = endpoints
    return probe(pool.established.filter { endpoints.contains($0.target.endpoint) })
      + resolve(endpoints)
  }

  private mutating func resolve(_ endpoints: [Int]) -> [Step] {
    let due: [Int] = endpoints.filter { !resolving.contains($0) }
    resolving.formUnion(due)
    return due.map { .resolve(endpoint: $0) }
  }

  private mutating func probe(_ connections: [Connection]) -> [Step] {
    let skipped: Set<Connection.Target> = excluded.union(attempted).union(probing.map(\.target))
    let due: [Connection] = connections.filter { !skipped.contains($0.target) }
    attempted.formUnion(due.map(\.target))
    probing += due
    return due.map { .probe($0) }
  }

  private mutating func note(_ failure: ClientError) {
    if !failures.contains(failure) { failures.append(failure) }
  }

  private func isOver(after elapsed: Duration) -> Bool {
    let canSettle: Bool = acceptsLeaderless && leaderless != nil
    return elapsed >= (canSettle ? min(timeLimit, FailoverLimits.grace) : timeLimit)
  }

  private var outcome: Outcome {
    if acceptsLeaderless, let leaderless { return .leaderless(leaderless) }
    let silent: [Int] = resolving.union(probing.map(\.target.endpoint)).sorted()
    return .failed(failures + silent.map { .noResponse(from: pool.endpoints[$0].text) })
  }
}
