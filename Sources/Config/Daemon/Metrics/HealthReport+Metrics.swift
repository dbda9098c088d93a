import MetricsText
package import Records

extension HealthReport {
  /// The number of problems by cause and source, in Prometheus' format. A cause without a problem has a
  /// sample of 0, so that no series appears only in an emergency.
  package var metricsText: String {
    func samples(
      _ causes: [HealthProblem.Cause], among problems: [HealthProblem],
      labels: [(name: String, value: String)]
    ) -> [MetricFamily.Sample] {
      causes.map { cause in
        MetricFamily.Sample(
          labels: labels + [("cause", cause.rawValue)],
          value: "\(problems.count { $0.cause == cause })")
      }
    }
    let general: [HealthProblem.Cause] = HealthProblem.Cause.allCases.filter {
      !HealthProblem.Cause.ofSources.contains($0)
    }
    return MetricFamily(
      "configsync_health_problems", .gauge,
      "The problems that 'configsync status' reports, as this member sees them.",
      samples(general, among: problems, labels: [])
        + sources.flatMap { source in
          samples(
            HealthProblem.Cause.ofSources, among: problems(of: source),
            labels: [("source", source.name)])
        }
    ).text
  }
}
