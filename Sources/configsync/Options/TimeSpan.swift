import ArgumentParser
import TextCoding

/// A duration on the command line. A plain number counts seconds.
struct TimeSpan: Hashable, Sendable, LosslessStringConvertible, ExpressibleByArgument {
  var duration: Duration
  init(_ duration: Duration) { self.duration = duration }

  init?(_ text: String) {
    guard let duration = Duration(text: text) else { return nil }
    self.duration = duration
  }

  init?(argument: String) { self.init(argument) }

  var seconds: Double { duration / .seconds(1) }
  var description: String {
    seconds == seconds.rounded() ? "\(Int(seconds))s" : "\(Int(seconds * 1000))ms"
  }
}

/// A duration on the command line. A plain number counts milliseconds.
struct ShortTimeSpan: Hashable, Sendable, LosslessStringConvertible, ExpressibleByArgument {
  var milliseconds: Int
  init(milliseconds: Int) { self.milliseconds = milliseconds }

  init?(_ text: String) {
    guard let duration = Duration(text: text, unit: .milliseconds(1)) else { return nil }
    milliseconds = Int(duration / .milliseconds(1))
  }

  init?(argument: String) { self.init(argument) }

  var description: String { "\(milliseconds)ms" }
}
