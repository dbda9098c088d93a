import ArgumentParser
import Foundation
import HostSystem
import KeyServices

struct ContextCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "context", abstract: "Save and switch between clusters and their credentials.",
    discussion: """
      Commands use the context named by --context or CONFIGSYNC_CONTEXT, or else the current one. \
      Flags and environment variables override it. Contexts are saved in \
      $CONFIGSYNC_CONTEXTS_FILE, by default ~/.config/configsync/contexts.yaml.
      """,
    subcommands: [
      Add.self, Import.self, Use.self, List.self, Current.self, Unset.self, Remove.self,
    ])

  static func path() throws -> String {
    guard let path: String = ContextFile.standardPath() else {
      throw CommandFailure(.unknown, ContextFile.noHomeMessage)
    }
    return path
  }

  /// Warns about environment variables that would make `context use` appear to have no effect.
  private static func warnAboutOverrides() {
    let variables: [String: String] = ProcessInfo.processInfo.environment
    for name in ["CONTEXT", "ENDPOINTS", "USER", "TOKEN_FILE", "CACERT", "CERT"]
    where variables["CONFIGSYNC_" + name]?.isEmpty == false {
      printError("configsync: warning: CONFIGSYNC_\(name) is set and overrides the current context")
    }
  }

  struct Saving: ParsableArguments {
    @Flag(help: "Also make it the current context.") var use: Bool = false
    @Flag(help: "Replace an existing context with this name.") var force: Bool = false
  }

  /// Adds a context to the user's file, and says so.
  ///
  /// - Parameter prepare: runs under the file's lock, once it is certain that the context will be saved.
  static func save(
    _ context: ClusterContext, named name: String, as flags: Saving,
    after prepare: () throws -> Void = {}
  ) throws {
    let path: String = try path()
    var isCurrent: Bool = false
    try ContextFile.update(at: path) { file in
      // An existing context that is invalid counts as different.
      if !flags.force, file.names.contains(name),
        (try? file.context(named: name).context) != context
      {
        throw CommandFailure(
          .no, "context '\(printableLine(name))' already exists. To replace it, add --force")
      }
      try file.set(context, named: name)
      try prepare()
      if flags.use { try file.select(name) }
      isCurrent = file.current == name
    }
    print("Saved context '\(name)' in \(printableLine(path)).")
    print(isCurrent ? "It is the current context." : "To use it: configsync context use \(name)")
    if isCurrent { warnAboutOverrides() }
  }

  struct Add: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "add", abstract: "Save a cluster's endpoints and credentials as a context.",
      discussion: """
        Saves the absolute paths of the files, not their content.

        Example:
          configsync context add production --use \\
            --endpoints https://a.example.com:2379 \\
            --cacert ca.crt --cert ada.crt --key ada.key
        """)

    @Argument(help: "The context's name.") var name: String

    @Option(name: [.long, .customShort("e")], help: "The cluster's client URLs, comma-separated.")
    var endpoints: String

    @Option(help: "A PEM file with the CAs that verify https endpoints.") var cacert: String = ""
    @Option(help: "A PEM file with the client certificate.") var cert: String = ""
    @Option(help: "A PEM file with the private key for --cert.") var key: String = ""
    @Option(help: "The user to authenticate as.") var user: String = ""

    @Option(help: "A file with the password of --user. Without one, commands prompt for it.")
    var passwordFile: String = ""

    @Option(help: "A file with an OIDC token, instead of --user.") var tokenFile: String = ""

    @Flag(help: "Skip server certificate verification. This is insecure.")
    var insecureSkipTlsVerify: Bool = false

    @Option(
      help:
        "A name that the clusters of one repository share. set, rollback and wait then see all of them."
    )
    var group: String = ""

    @OptionGroup var saving: Saving

    func run() throws {
      let context: ClusterContext = ClusterContext(
        endpoints: endpoints.commaSeparated, caFile: try saved(cacert), certFile: try saved(cert),
        keyFile: try saved(key), user: user, passwordFile: try saved(passwordFile),
        tokenFile: try saved(tokenFile), insecureSkipTlsVerify: insecureSkipTlsVerify, group: group)
      try ContextCommand.save(context, named: name, as: saving)
    }

    /// Returns the path to save. A typo, or a secret given instead of a path, must fail now.
    private func saved(_ path: String) throws -> String {
      guard let absolute: String = absolutePath(path) else { return "" }
      _ = try PrivateFile.read(path)
      guard FileStatus(resolving: absolute)?.kind == .file, !absolute.hasPrefix("/dev/") else {
        throw CommandFailure(.unknown, "a context needs regular files, not pipes or devices")
      }
      return absolute
    }
  }

  struct Use: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "use", abstract: "Set the current context, for all shells.",
      discussion: "To switch only this shell, set CONFIGSYNC_CONTEXT instead.")

    @Argument(help: "The context's name.") var name: String

    func run() throws {
      try ContextFile.update(at: try ContextCommand.path()) { try $0.select(name) }
      print("Switched to context '\(printableLine(name))'.")
      ContextCommand.warnAboutOverrides()
    }
  }

  struct List: ParsableCommand {
    private struct Entry: Encodable {
      var name: String
      var current: Bool
      var endpoints: [String] = []
      var group: String?
      var error: String?
    }

    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List the contexts, and mark the one in use.", aliases: ["ls"])

    @OptionGroup var form: OutputOptions

    func run() throws {
      let file: ContextFile = try ContextFile.load(at: ContextFile.standardPath() ?? "/dev/null")
      let entries: [Entry] = file.names.map { name in
        var entry: Entry = Entry(name: name, current: name == Current.name(in: file))
        do {
          let context: ClusterContext = try file.context(named: name).context
          entry.endpoints = context.endpoints
          entry.group = context.group.isEmpty ? nil : context.group
        } catch {
          entry.error = "\(error)"
        }
        return entry
      }
      try form.show(["contexts": entries]) {
        guard !entries.isEmpty else {
          return printError("No contexts. Create one with 'configsync context add'.")
        }
        let hasGroups: Bool = entries.contains { $0.group != nil }
        let rows: [[String]] = entries.map { entry in
          [
            entry.current ? "*" : "", printableLine(entry.name),
            printableLine(entry.error ?? entry.endpoints.joined(separator: ",")),
          ] + (hasGroups ? [entry.group ?? "-"] : [])
        }
        printTable([["CURRENT", "NAME", "ENDPOINTS"] + (hasGroups ? ["GROUP"] : [])] + rows)
      }
    }
  }

  struct Current: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "current", abstract: "Print the name of the context in use.",
      discussion: "Exits with 1 if there is none."
    )

    static func name(in file: ContextFile) -> String? {
      environment("CONTEXT").flatMap { $0.isEmpty ? nil : $0 } ?? file.current
    }

    func run() throws {
      let file: ContextFile = try ContextFile.load(at: ContextFile.standardPath() ?? "/dev/null")
      guard let name: String = Current.name(in: file) else {
        throw CommandFailure(.no, "no current context is set")
      }
      _ = try file.context(named: name)
      print(printableLine(name))
    }
  }

  struct Unset: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "unset",
      abstract: "Clear the current context, so that commands connect to 127.0.0.1:2379.")

    func run() throws {
      try ContextFile.update(at: try ContextCommand.path()) { try $0.select(nil) }
      print("Cleared the current context.")
    }
  }

  struct Remove: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "remove",
      abstract: "Remove a context. Its certificates and keys are not deleted.", aliases: ["rm"])

    @Argument(help: "The context's name.") var name: String

    func run() throws {
      try ContextFile.update(at: try ContextCommand.path()) { try $0.remove(name) }
      print("Removed context '\(printableLine(name))'.")
    }
  }
}
