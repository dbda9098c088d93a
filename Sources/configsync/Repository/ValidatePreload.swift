import ArgumentParser
import Foundation
import JSONSchema

extension ValidateCommand {
  /// Starts one-time initialization on another processor, while the command line is parsed.
  ///
  /// The parser spends most of its time in the runtime, which scans all protocol conformances of the program
  /// for each new pair of a type and a protocol, and then caches the answer. This thread starts with the lookups
  /// that the parser needs last. Nothing but speed depends on it.
  static func preload() {
    DispatchQueue.global().async {
      let groups: [Any.Type] = [
        ColorOptions.self, TrustOptions.self, CacheOptions.self, RepositoryOptions.self,
        FolderOptions.self, ValidateCommand.self,
      ]
      for group in groups { lookUpConformances(of: group) }
      _ = Format.allValueStrings + ColorOptions.When.allValueStrings
      _ = usageString(for: ValidateCommand.self)
      SchemaProgram.preloadMetaschema()
    }
  }

  // The optimizer would remove the casts, since their results are unused.
  @_optimize(none)
  private static func lookUpConformances(of type: Any.Type) {
    _ = type is any ParsableArguments.Type
    _ = type is any ParsableCommand.Type
    _ = type is any CustomReflectable.Type
  }
}
