import ArgumentParser
import Foundation
import HostSystem
import KeyServices

extension ContextCommand {
  struct Import: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "import",
      abstract: "Add the context from 'bootstrap user add', with its credentials.",
      discussion: """
        Copies the certificate, its key and the CA next to your contexts file, so you can delete the \
        directory afterwards. Run it again when you get a new certificate.

        Example:
          configsync context import ~/Downloads/cara --use
        """)

    @Argument(help: "The directory that you were given, or its contexts.yaml.")
    var directory: String

    @OptionGroup var saving: Saving

    func run() throws {
      let (name, given) = try givenContext()
      let home: URL = URL(fileURLWithPath: absolutePath(try ContextCommand.path()) ?? "")
        .deletingLastPathComponent().appendingPathComponent("credentials")
        .appendingPathComponent(name.replacing("/", with: "%2F"))
      var context: ClusterContext = given
      var copies: [(path: String, text: String)] = []
      for (_, field) in ClusterContext.fileFields where !given[keyPath: field].isEmpty {
        let file: String = given[keyPath: field]
        let copy: String = home.appendingPathComponent(URL(fileURLWithPath: file).lastPathComponent)
          .path
        copies.append((copy, try PrivateFile.read(file)))
        context[keyPath: field] = copy
      }
      try ContextCommand.save(context, named: name, as: saving) {
        try FileManager.default.createDirectory(
          at: home, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        // All files are staged first, so that a full disk can't separate a certificate from its key.
        let staged: [StagedFile] = try copies.map {
          try StagedFile(Array($0.text.utf8), for: $0.path, FileAccess(mode: 0o600))
        }
        for file in staged { try file.commit() }
      }
    }

    private func givenContext() throws -> (name: String, context: ClusterContext) {
      let path: String =
        FileStatus(resolving: directory)?.kind == .file ? directory : directory + "/contexts.yaml"
      guard let absolute: String = absolutePath(path), FileStatus(resolving: path) != nil else {
        throw CommandFailure(
          .unknown,
          "\(SecretPath.display(directory)) has no contexts.yaml: name a directory that 'bootstrap user add' has written"
        )
      }
      let file: ContextFile = try ContextFile.load(at: absolute)
      guard file.names.count == 1 else {
        throw CommandFailure(
          .unknown,
          "\(SecretPath.display(path)) has \(counted(file.names.count, "context")), but a directory from 'bootstrap user add' has one"
        )
      }
      return (file.names[0], try file.context(named: file.names[0]).context)
    }
  }
}
