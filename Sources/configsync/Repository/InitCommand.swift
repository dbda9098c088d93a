import ArgumentParser
import Foundation
import GitSource

struct InitCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "init", abstract: "Create a ready-to-use configuration repository.",
    discussion: """
      Existing files are not overwritten.

      Example:
        configsync init my-config
      """)

  @Argument(help: "The repository directory. Created if it does not exist.")
  var directory = "."

  func run() throws {
    let root = URL(fileURLWithPath: directory)
    do {
      try FileManager.default.createDirectory(at: root, withIntermediateDirectories: true)
      try GitRepository.create(at: root.path)
      for (path, content) in InitCommand.files + InitCommand.pipelines {
        let url = root.appendingPathComponent(path)
        guard !FileManager.default.fileExists(atPath: url.path) else {
          print("kept     \(path)")
          continue
        }
        try FileManager.default.createDirectory(
          at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(content.utf8).write(to: url)
        if content.hasPrefix("#!") {
          try FileManager.default.setAttributes(
            [.posixPermissions: 0o755], ofItemAtPath: url.path)
        }
        print("created  \(path)")
      }
    } catch {
      throw CommandFailure(.unknown, "can't set up '\(directory)': \(error)")
    }
    let enter = directory == "." ? "" : "cd \(directory) && "
    print(
      """

      Next: \(enter)git add -A && git commit -m "First configuration" && configsync dev
      To check each commit: git config core.hooksPath .githooks
      """)
  }
}
