package import RecordModel

/// A reading that the owner of a `RolloutState` is to take.
package struct CheckQuery: Hashable, Sendable {
  package var request: CheckRequest
  /// Distinguishes the query from all others of its monitor, so that a late result is dropped.
  fileprivate var serial: Int
}

/// The health checks of the current step: when each is due, and what it has read.
struct CheckSchedule: Sendable {
  private struct Probe: Sendable {
    var reading: CheckReading
    /// The time at which the reading was requested; nil if another reconciler took it.
    var readAt: Duration?
    var pending: (serial: Int, since: Duration)?
  }

  let checks: [String: RolloutCheck]
  /// The probes by the check's name and the folder.
  private var probes: [[String]: Probe] = [:]
  /// The checks and folders that apply now.
  var requests: [CheckRequest] = []
  private var lastSerial: Int = 0

  init(_ checks: [String: RolloutCheck]) { self.checks = checks }

  /// The latest reading of each check and folder.
  var readings: [CheckReading] { requests.map { probe(for: $0).reading } }

  /// Starts over from saved readings. Their strikes count, but they show no health until they are taken again.
  mutating func restart(from saved: [CheckReading]) {
    probes = Dictionary(saved.map { ([$0.name, $0.folder], Probe(reading: $0)) }) { $1 }
  }

  mutating func take(_ result: CheckReading, for query: CheckQuery) {
    let key: [String] = [query.request.name, query.request.folder]
    guard let probe: Probe = probes[key], let pending = probe.pending,
      pending.serial == query.serial
    else { return }
    var reading: CheckReading = result
    reading.name = query.request.name
    reading.folder = query.request.folder
    if reading.isStale == true {
      reading.result = .waiting
      reading.value = nil
    } else if [.waiting, .skipped].contains(reading.result) || reading.value?.isFinite == false {
      reading.result = .unknown
      reading.value = nil
    }
    reading.strikes =
      switch reading.result {
      case .exceeded: probe.reading.strikes + 1
      // Missing data does not clear the bad readings before it.
      case .unknown, .waiting: probe.reading.strikes
      case .ok, .skipped: 0
      }
    let latest: [Bool] =
      [.unknown, .waiting].contains(reading.result) ? [] : [reading.result == .exceeded]
    let recent: [Bool] = ((probe.reading.recent ?? []) + latest).suffix(
      MonitorLimits.recentReadings)
    reading.recent = recent.contains(true) ? recent : nil
    probes[key] = Probe(reading: reading, readAt: pending.since)
  }

  func faults(of rollout: RolloutRecord) -> [RolloutFault] {
    readings.filter {
      $0.strikes >= MonitorLimits.strikes || $0.excesses() >= MonitorLimits.scatteredStrikes
    }.compactMap { reading in
      rollout.commit(changing: Array(reading.folder.utf8)).map {
        RolloutFault(.check, of: $0.commit, CheckSchedule.excess(of: reading))
      }
    }
  }

  /// Returns the reasons why the checks don't show health. A check that waits for its delay gives none.
  ///
  /// - Parameter healthy: the healthy time of the step, against which delays count.
  func doubts(about rollout: RolloutRecord, healthy: Duration, at now: Duration) -> [RolloutDoubt] {
    requests.compactMap { request in
      let probe: Probe = probe(for: request)
      let commit: CommitID? = rollout.commit(changing: Array(request.folder.utf8))?.commit
      let subject: String = "check '\(request.name)' for \(request.folder)"
      guard let check: RolloutCheck = checks[request.name], probe.reading.result != .unknown else {
        let cause: String = probe.reading.reason.map { ": \($0)" } ?? ""
        return RolloutDoubt(reason: "\(subject) has no result\(cause)", commit: commit)
      }
      let lifetime: Duration = check.interval + MonitorLimits.checkTimeout
      if probe.reading.result == .exceeded {
        return RolloutDoubt(
          reason: CheckSchedule.excess(of: probe.reading), commit: commit,
          grace: lifetime * MonitorLimits.strikes)
      }
      if probe.reading.result == .waiting, healthy < check.delay { return nil }
      if let readAt: Duration = probe.readAt, now - readAt <= lifetime { return nil }
      return RolloutDoubt(
        reason: "\(subject) has not responded", commit: commit, grace: MonitorLimits.checkTimeout)
    }
  }

  /// Returns the checks that lack new samples, or have exceeded their maximum too often of late for the step to pass.
  func doubtsAfterBake(about rollout: RolloutRecord) -> [RolloutDoubt] {
    let stale: [RolloutDoubt] = readings.filter { $0.isStale == true }.map { reading in
      RolloutDoubt(
        reason:
          "check '\(reading.name)' for \(reading.folder) has no result: \(reading.reason ?? "")",
        commit: rollout.commit(changing: Array(reading.folder.utf8))?.commit,
        grace: MonitorLimits.responseGrace + (checks[reading.name]?.interval ?? .zero))
    }
    return stale
      + readings.filter { $0.excesses(inLast: MonitorLimits.calmReadings) > 1 }.map { reading in
        RolloutDoubt(
          reason:
            "check '\(reading.name)' for \(reading.folder) keeps exceeding its maximum now and then",
          commit: rollout.commit(changing: Array(reading.folder.utf8))?.commit,
          grace: (checks[reading.name]?.interval ?? .zero) * MonitorLimits.calmReadings
            + MonitorLimits.checkTimeout)
      }
  }

  /// Returns true if every check has a reading that was requested at or after a time.
  func hasReadings(since time: Duration) -> Bool {
    requests.allSatisfy { probe(for: $0).readAt.map { $0 >= time } == true }
  }

  /// Starts the readings that are due.
  ///
  /// - Parameter bakedAt: the end of the bake, after which each check is read once more without waiting.
  /// - Returns: the queries, and the time until the next reading is due.
  mutating func start(
    healthy: Duration, bakedAt: Duration?, at now: Duration
  ) -> (queries: [CheckQuery], pause: Duration) {
    var pause: Duration = MonitorLimits.pollInterval
    var due: [(since: Duration, request: CheckRequest)] = []
    var room: Int = MonitorLimits.concurrentChecks
    for request in requests {
      guard let check: RolloutCheck = checks[request.name], !request.canaries.isEmpty else {
        continue
      }
      let probe: Probe = probe(for: request)
      if let pending = probe.pending, now - pending.since < MonitorLimits.checkTimeout {
        room -= 1
        continue
      }
      var wait: Duration = probe.readAt.map { $0 + check.interval - now } ?? .zero
      if probe.reading.result == .waiting, probe.readAt == nil { wait = check.delay - healthy }
      if let bakedAt, let readAt: Duration = probe.readAt, readAt < bakedAt,
        [.ok, .skipped].contains(probe.reading.result)
      {
        wait = .zero
      }
      if wait > .zero {
        pause = min(pause, max(wait, MonitorLimits.retryPause / 4))
      } else {
        due.append((probe.readAt ?? .zero, request))
      }
    }
    // The oldest readings come first, so that none starves.
    let queries: [CheckQuery] = due.sorted { $0.since < $1.since }.prefix(max(0, room)).map {
      lastSerial += 1
      var probe: Probe = probe(for: $0.request)
      probe.pending = (lastSerial, now)
      probes[[$0.request.name, $0.request.folder]] = probe
      var request: CheckRequest = $0.request
      request.stepSeconds = healthy / .seconds(1)
      return CheckQuery(request: request, serial: lastSerial)
    }
    return (queries, pause)
  }

  private func probe(for request: CheckRequest) -> Probe {
    var reading: CheckReading = CheckReading(
      name: request.name, folder: request.folder, result: .waiting)
    guard checks[request.name] != nil else {
      reading.result = .unknown
      reading.reason = "it is not defined in the reconciler's config file"
      return Probe(reading: reading)
    }
    return probes[[request.name, request.folder]] ?? Probe(reading: reading)
  }

  private static func excess(of reading: CheckReading) -> String {
    let verdict: String = reading.max == nil ? "was unhealthy" : "exceeded its maximum"
    var values: String = ""
    if let value: Double = reading.value, let max: Double = reading.max {
      values = " (\(value) > \(max))"
    }
    var times: String = reading.strikes > 1 ? " \(reading.strikes) times in a row" : ""
    if reading.excesses() > reading.strikes, reading.strikes < MonitorLimits.strikes {
      times = " in \(reading.excesses()) of the last \(reading.recent?.count ?? 0) readings"
    }
    return "check '\(reading.name)' for \(reading.folder) \(verdict)\(times)\(values)"
  }
}

extension CheckReading {
  fileprivate func excesses(inLast count: Int = .max) -> Int {
    (recent ?? []).suffix(count).count { $0 }
  }
}
