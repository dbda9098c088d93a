import ArgumentParser
import Compiler
import Foundation

/// The form of a command's output.
enum OutputFormat: String, ExpressibleByArgument, CaseIterable {
  case text, json
}

/// Flag `-o text|json`.
struct OutputOptions: ParsableArguments {
  @Option(name: .shortAndLong, help: "text or json.")
  var output = OutputFormat.text

  /// Prints an answer: as JSON, or by `text`, which prints it for people.
  func show(_ answer: some Encodable, text: () throws -> Void) throws {
    switch output {
    case .json: try printJSON(answer)
    case .text: try text()
    }
  }
}

extension HumanRenderer.Style {
  func red(_ text: String) -> String { colored(text, 31) }
  func green(_ text: String) -> String { colored(text, 32) }
  func yellow(_ text: String) -> String { colored(text, 33) }

  private func colored(_ text: String, _ code: Int) -> String {
    self == .colored ? "\u{1b}[\(code)m\(text)\u{1b}[0m" : text
  }
}

/// Flag `--color auto|always|never`.
struct ColorOptions: ParsableArguments {
  enum When: String, ExpressibleByArgument, CaseIterable { case auto, always, never }

  @Option(help: "auto, always or never. With auto, NO_COLOR disables color.")
  var color = environmentChoice("COLOR", When.auto)

  func style(of descriptor: Int32 = STDOUT_FILENO) -> HumanRenderer.Style {
    switch color {
    case .always: return .colored
    case .never: return .plain
    case .auto:
      let isOff = getenv("NO_COLOR").map { $0.pointee != 0 } ?? false
      return isOff || isatty(descriptor) == 0 ? .plain : .colored
    }
  }
}
