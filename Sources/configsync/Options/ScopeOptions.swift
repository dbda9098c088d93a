import ArgumentParser
import ConfigModel

/// Flags for the part of a repository that a source applies.
struct ScopeOptions: ParsableArguments {
  enum Access: String, ExpressibleByArgument, CaseIterable { case apply, ignore }

  @Option(
    help: ArgumentHelp(
      "Publish only the keys under this prefix, in which * matches one segment. Can be repeated.",
      valueName: "prefix"))
  var only: [String] = []

  @Option(
    help: "Whether the source applies access.yaml. In a shared cluster, only one source does.")
  var access: Access?

  func validate() throws { _ = try filter() }

  var isEmpty: Bool { only.isEmpty && access == nil }

  /// Returns nil if `--only` was not given.
  func filter() throws -> KeyFilter? { try KeyFilter(flags: only) }

  /// Returns nil if no flag was given.
  func scope() throws -> SourceScope? {
    isEmpty ? nil : SourceScope(only: try filter() ?? .all, ignoresAccess: access == .ignore)
  }
}

extension KeyFilter {
  /// Validates the values of `--only`; nil if there are none.
  init?(flags: [String]) throws {
    guard !flags.isEmpty else { return nil }
    do {
      try self.init(flags)
    } catch {
      throw ValidationError("--only: \(error)")
    }
  }
}
