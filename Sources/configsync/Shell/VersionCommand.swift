import ArgumentParser

struct VersionCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "version", abstract: "Print the version of this binary.",
    discussion: "For the versions of the members, run 'configsync endpoint status'.")

  @OptionGroup var form: OutputOptions

  func run() throws {
    try form.show(["version": ConfigSync.version, "description": ConfigSync.versionText]) {
      print(ConfigSync.versionText)
    }
  }
}
