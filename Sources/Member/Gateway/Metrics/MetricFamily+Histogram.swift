package import EtcdAPI
package import MetricsText

extension MetricFamily {
  /// Returns a histogram with one distribution for each set of labels.
  package static func histogram(
    _ name: String, _ help: String,
    _ found: [(labels: [(name: String, value: String)], times: MemberProbe.Distribution)]
  ) -> MetricFamily {
    var samples: [Sample] = []
    for (labels, times) in found {
      var sum = 0
      for (bound, count) in zip(times.bounds.map { "\($0)" } + ["+Inf"], times.counts) {
        sum += count
        samples.append(
          Sample(suffix: "_bucket", labels: labels + [("le", bound)], value: "\(sum)"))
      }
      samples.append(Sample(suffix: "_sum", labels: labels, value: "\(times.seconds)"))
      samples.append(Sample(suffix: "_count", labels: labels, value: "\(sum)"))
    }
    return MetricFamily(name, .histogram, help, samples)
  }
}
