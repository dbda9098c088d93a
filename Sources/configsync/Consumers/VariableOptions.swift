import ArgumentParser
import Sidecar

/// Flags that turn keys into the names of environment variables.
struct VariableOptions: ParsableArguments {
  @Option(help: "A prefix for each environment variable name, such as APP_.")
  var variablePrefix: String = ""

  @Option(help: "Convert environment variable names to uppercase, or keep the case of the keys.")
  var variableCase: Variables.Naming.Case = .upper

  @Option(help: "The string that replaces each '/' in environment variable names, such as __.")
  var variableSeparator: String = "_"

  func validate() throws {
    guard Variables.Naming.isValid(separator: variableSeparator) else {
      throw ValidationError("--variable-separator must consist of letters, digits or underscores")
    }
  }

  var naming: Variables.Naming {
    Variables.Naming(start: variablePrefix, letterCase: variableCase, separator: variableSeparator)
  }
}

extension Variables.Naming.Case: ExpressibleByArgument {}
