/// The parts of the command line that `bootstrap` uses: its output, and the flags of other commands.
package struct BootstrapTerminal: Sendable {
  package var say: @Sendable (String) -> Void = { _ in }
  package var warn: @Sendable (String) -> Void = { _ in }
  /// Throws if a unit's command would refuse its settings.
  package var check: @Sendable (UnitSettings) throws -> Void = { _ in }

  package init() {}
}
