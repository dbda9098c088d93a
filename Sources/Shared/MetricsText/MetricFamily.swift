/// A metric in Prometheus' text format, version 0.0.4
/// ([exposition formats](https://prometheus.io/docs/instrumenting/exposition_formats/)).
package struct MetricFamily {
  package enum Kind: String { case gauge, counter, histogram }

  package struct Sample {
    /// The end of the sample's name: `_bucket`, `_sum` or `_count` in a histogram.
    var suffix = ""
    /// The labels in the order in which they are written.
    var labels: [(name: String, value: String)] = []
    var value: String

    package init(
      suffix: String = "", labels: [(name: String, value: String)] = [], value: String
    ) {
      (self.suffix, self.labels, self.value) = (suffix, labels, value)
    }
  }

  package var name: String
  package var kind: Kind
  package var help: String
  package var samples: [Sample]

  package init(_ name: String, _ kind: Kind, _ help: String, _ samples: [Sample]) {
    (self.name, self.kind, self.help, self.samples) = (name, kind, help, samples)
  }

  package init(_ name: String, _ kind: Kind, _ help: String, _ value: some BinaryInteger) {
    self.init(name, kind, help, [Sample(value: "\(value)")])
  }

  /// The metrics of this process; empty if the system does not provide them.
  package static var process: [MetricFamily] { ProcessFigures.read()?.families ?? [] }

  package var text: String {
    let lines = samples.map { sample in
      let labels = sample.labels.map { "\($0.name)=\"\(MetricFamily.escaped($0.value))\"" }
      let list = labels.isEmpty ? "" : "{\(labels.joined(separator: ","))}"
      return "\(name)\(sample.suffix)\(list) \(sample.value)\n"
    }
    return "# HELP \(name) \(help)\n# TYPE \(name) \(kind.rawValue)\n" + lines.joined()
  }

  private static func escaped(_ value: String) -> String {
    // By scalars, because Swift takes a quote and a combining mark behind it for one character.
    value.unicodeScalars.reduce(into: "") { text, scalar in
      switch scalar {
      case "\\": text += "\\\\"
      case "\"": text += "\\\""
      case "\n": text += "\\n"
      default: text.unicodeScalars.append(scalar)
      }
    }
  }
}
