package import ConfigSyncClient
import HostSystem
import RecordModel

/// The outputs that one `render` process writes, with their check and their reload command.
package struct RenderJob: Sendable {
  package var outputs: [RenderOutput]
  package var commands: RenderCommands
  /// The config file that describes the job; nil if flags do.
  package var configPath: String?

  package init(outputs: [RenderOutput], commands: RenderCommands = RenderCommands()) {
    self.outputs = outputs
    self.commands = commands
  }

  /// The prefixes to follow, each once. `/a` includes `/a/`.
  package var prefixes: [String] {
    var result: [String] = []
    for prefix in outputs.flatMap(\.prefixes) {
      let folder: ExactText = ExactText(ConfigKeys.folder(prefix))
      guard
        let index: Int = result.firstIndex(where: { ExactText(ConfigKeys.folder($0)) == folder })
      else {
        result.append(prefix)
        continue
      }
      if !ExactText(prefix).isFolder { result[index] = prefix }
    }
    return result
  }

  /// Checks that the outputs can be written, and removes what a crashed process has left beside them.
  ///
  /// An output that can't be written is a mistake of the operator, and not of a revision.
  package func prepare() throws {
    let targets: [any OutputTarget] = outputs.map { $0.target(file: [], directory: [:]) }
    let inputs: [(kind: String, path: String?)] =
      [("config file", configPath)] + outputs.map { ("template", $0.templatePath) }
    for (index, target) in targets.enumerated() {
      let path: String = outputs[index].path
      for input in inputs where input.path.map({ FilePath($0).resolved() }) == target.path {
        throw FileProblem("the output '\(path)' would replace the \(input.kind)")
      }
      for (earlier, other) in zip(outputs, targets[..<index])
      where target.path.isWithin(other.path) || other.path.isWithin(target.path) {
        throw FileProblem(
          "the outputs '\(earlier.path)' and '\(path)' have the same path, or one contains the other"
        )
      }
    }
    for target in targets {
      target.removeLeftovers()
      _ = try target.stage(keeping: KnownPermissions())
    }
  }

  /// Returns the content of all outputs.
  ///
  /// - Throws: `ConfigRejection`, which names the output if there are several.
  func outputSet(for keys: ConfigKeys) throws -> OutputSet {
    let rendered: [OutputSet.Output] = try outputs.enumerated().map { index, output in
      do {
        let target: any OutputTarget = try output.target(for: keys)
        return OutputSet.Output(
          name: output.name ?? String(index + 1), path: output.path, target: target,
          secrets: try SecretFiles(of: output, rendered: target, from: keys))
      } catch var rejection as ConfigRejection where outputs.count > 1 {
        rejection.problem += " (in \(output.path))"
        throw rejection
      }
    }
    return OutputSet(outputs: rendered, commands: commands, revision: keys.revision)
  }

  /// Returns a message about each output with a `strings` entry that matches no key.
  package func ineffectiveStrings(in keys: ConfigKeys) -> [String] {
    // An output without keys is rejected with its own message.
    outputs.filter { !$0.strings.isEmpty }
      .compactMap { (try? $0.selection(from: keys))?.mistake(in: $0.strings) }
  }
}
