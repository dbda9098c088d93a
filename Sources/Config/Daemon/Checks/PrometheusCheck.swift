import ConfigModel

/// A health check that compares the result of a PromQL query with a maximum.
struct PrometheusCheck: Sendable {
  var server: PrometheusServer
  var query: QueryTemplate
  var max: Double
  var delay: Duration = .zero
  var interval: Duration = .seconds(30)

  /// Takes a reading. Missing data makes it `unknown`, never `ok`.
  ///
  /// - Parameter fetch: returns the value of each series of a query.
  func reading(
    for request: CheckRequest, from fetch: (String) async throws -> [Double]
  ) async -> CheckReading {
    var reading: CheckReading = CheckReading(
      name: request.name, folder: request.folder, result: .unknown)
    reading.max = max
    // An empty name would match every series without the label.
    let canaries: Set<String> = Set(request.canaries).subtracting([""])
    let baseline: Set<String> = Set(request.baseline).subtracting(canaries).subtracting([""])
    if canaries.isEmpty, query.uses(.canary) || query.uses(.baseline) {
      reading.reason = "there is no canary to measure"
      return reading
    }
    if baseline.isEmpty, query.uses(.baseline) {
      if request.baseline.isEmpty {
        reading.result = .skipped
      } else {
        reading.reason = "the other instances have the same names as the canaries; set --instance"
      }
      return reading
    }
    let text: String = query.expanded(
      folder: request.folder, canaries: canaries.sorted(), baseline: baseline.sorted())
    reading.query = text
    do {
      judge(try await fetch(text), into: &reading)
    } catch {
      reading.reason = oneLine((error as? PrometheusServer.Failure)?.reason ?? "\(error)")
    }
    return reading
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
      reading.reason = "the query returned \(values.contains(-.infinity) ? "-Inf" : "NaN")"
    }
  }
}
