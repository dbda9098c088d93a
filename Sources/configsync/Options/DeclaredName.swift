import ArgumentParser

/// A name from a flag or from its environment variable. A shell in a pod inherits the variable, so only the flag
/// shows what a person means.
struct DeclaredName: ExpressibleByArgument {
  /// Empty if neither gives a name.
  let text: String
  let isFromFlag: Bool

  init(argument: String) {
    text = argument
    isFromFlag = !argument.isEmpty
  }

  init(fromVariable name: String) {
    text = environment(name, "")
    isFromFlag = false
  }

  var defaultValueDescription: String { text }
}
