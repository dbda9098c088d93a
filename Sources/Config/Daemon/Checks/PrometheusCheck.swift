import Foundation
import RecordModel

/// A health check that compares the result of a PromQL query with a maximum.
struct PrometheusCheck: Sendable {
  /// The canaries that are also queried one by one, since an aggregate hides those without metrics.
  private static let verifiedCanaries: Int = 10
  /// The part of a query that the rollout's record keeps.
  private static let recordedCharacters: Int = 2_000

  /// The age from which a sample no longer shows the present, even in a long step.
  private static let sampleSeconds: Double = 150

  var query: QueryTemplate
  var max: Double

  /// Takes a reading. Missing data makes it `unknown`, never `ok`.
  ///
  /// - Parameter fetch: returns the value of each series of a query.
  func reading(
    for request: CheckRequest, now: Int64 = Int64(Date().timeIntervalSince1970),
    from fetch: (String) async throws -> [Double]
  ) async -> CheckReading {
    var reading = CheckReading(name: request.name, folder: request.folder, result: .unknown)
    reading.max = max
    // An empty name would match every series without the label.
    let added: [String] = request.added.filter { !$0.isEmpty }
    let canaries: [String] = added + Set(request.canaries).subtracting(added + [""]).sorted()
    var baseline = QueryTemplate.Baseline(
      names: Set(request.baseline).subtracting(canaries + [""]).sorted())
    if canaries.isEmpty, query.uses(.canary) || query.uses(.baseline) {
      reading.reason = "there is no canary to measure"
      return reading
    }
    if baseline.names.isEmpty, query.uses(.baseline) {
      guard
        let earlier: QueryTemplate.Baseline = earlierBaseline(of: canaries, for: request, now: now)
      else {
        reading.reason =
          "there is no baseline: every instance is a canary, or has a canary's name (see --instance)"
        return reading
      }
      baseline = earlier
    }
    func text(for names: [String]) -> String {
      query.expanded(folder: request.folder, canaries: names, baseline: baseline)
    }
    var subject: String =
      baseline.secondsAgo == nil ? "" : ", with the time before the rollout as the baseline"
    do {
      // Many healthy canaries of earlier steps must not outweigh the few that this step added.
      let isMixed: Bool = query.uses(.canary) && !added.isEmpty && added != canaries
      for names in isMixed ? [canaries, added] : [canaries] {
        reading.query = String(text(for: names).prefix(Self.recordedCharacters))
        judge(try await fetch(text(for: names)), into: &reading)
        guard reading.result == .ok else { break }
      }
      guard reading.result != .unknown else { return reading }
      let isOneByOne: Bool = reading.result == .ok && canaries.count > 1 && query.uses(.canary)
      for names in isOneByOne ? canaries.prefix(Self.verifiedCanaries).map({ [$0] }) : [canaries] {
        subject = isOneByOne ? " for canary \(names[0])" : ""
        if isOneByOne, try await fetch(text(for: names)).contains(where: \.isNaN) {
          throw PrometheusServer.Failure(reason: "the query returned NaN")
        }
        guard let age: Double = try await staleness(of: names, for: request, from: fetch) else {
          continue
        }
        reading.isStale = true
        reading.reason = oneLine("the latest sample\(subject) is \(age.rounded()) seconds old")
        break
      }
    } catch {
      reading.result = .unknown
      reading.reason = reason(for: error, about: subject, in: request)
    }
    return reading
  }

  private func reason(for error: any Error, about subject: String, in request: CheckRequest)
    -> String
  {
    let failure: PrometheusServer.Failure? = error as? PrometheusServer.Failure
    let advice: String =
      failure?.isEmpty == true && request.coversAllPrograms && query.uses(.canary)
      ? "; if only some programs have the metric, list them in the check's 'programs'" : ""
    return oneLine((failure?.reason ?? "\(error)") + subject + advice)
  }

  /// Returns the canaries, or the instances that they replaced, as they were before the rollout.
  private func earlierBaseline(of canaries: [String], for request: CheckRequest, now: Int64)
    -> QueryTemplate.Baseline?
  {
    guard let start: Int64 = secondsSince1970(ofTimestamp: request.startedAt),
      query.canShiftBaseline
    else { return nil }
    let ranBefore: Bool =
      canaries.contains(where: request.former.contains) || request.former.isEmpty
    return QueryTemplate.Baseline(
      names: ranBefore ? canaries : request.former, secondsAgo: Swift.max(0, now - start) + 1)
  }

  /// Returns the age of the canaries' latest sample if it is too old. Prometheus repeats a sample for five minutes.
  private func staleness(
    of names: [String], for request: CheckRequest, from fetch: (String) async throws -> [Double]
  ) async throws -> Double? {
    guard let seconds: Double = request.stepSeconds,
      let text: String = query.ageQuery(folder: request.folder, canaries: names)
    else { return nil }
    do {
      // A query that has a result without any series, as for a counter of errors, has said what that means.
      return try await fetch("(\(text)) or vector(0)").first {
        $0 > min(seconds, Self.sampleSeconds)
      }
    } catch let failure as PrometheusServer.Failure where failure.isInvalidQuery {
      // The user's own query is valid. A selector for several metrics, for example, has no age.
      return nil
    }
  }

  /// The worst series decides, so that a healthy canary can't hide a failing one.
  private func judge(_ values: [Double], into reading: inout CheckReading) {
    let worst: Double? = values.filter { !$0.isNaN }.max()
    if let worst, worst > max {
      reading.result = .exceeded
      reading.value = worst.isFinite ? worst : nil
    } else if let worst, values.allSatisfy(\.isFinite) {
      reading.result = .ok
      reading.value = worst
    } else {
      reading.result = .unknown
      reading.reason = "the query returned \(values.contains(-.infinity) ? "-Inf" : "NaN")"
    }
  }
}
