import Compiler
import ConfigModel
import Foundation
import HostSystem

/// A person's contexts, in YAML:
///
///     apiVersion: configsync/v1
///     current: production
///     contexts:
///       production:
///         endpoints: ["https://a.example.com:2379"]
///         caFile: ca.crt
///
/// Relative paths start at the file's directory. An edit keeps comments, and fields that only a
/// later version knows. The file is replaced atomically, so readers need no lock.
struct ContextFile: Sendable {
  static let keys: [String] = ["apiVersion", "contexts", "current"]
  static let noHomeMessage: String =
    "can't locate the contexts file: set HOME, XDG_CONFIG_HOME or CONFIGSYNC_CONTEXTS_FILE"

  let path: String
  private var root: ConfigValue
  private let originalText: String

  /// Returns `CONFIGSYNC_CONTEXTS_FILE`, or else the default path; nil without a home directory.
  static func standardPath(
    environment: [String: String] = ProcessInfo.processInfo.environment
  ) -> String? {
    if let named: String = environment["CONFIGSYNC_CONTEXTS_FILE"], !named.isEmpty { return named }
    let homes: [String?] = [
      environment["XDG_CONFIG_HOME"],
      environment["HOME"].flatMap { $0.isEmpty ? nil : $0 + "/.config" },
    ]
    return homes.compactMap { $0 }.first { $0.hasPrefix("/") }
      .map { $0 + "/configsync/contexts.yaml" }
  }

  /// Parses a file's content. The contexts themselves are checked when they are used.
  ///
  /// - Throws: `FileProblem` with the line of the first error.
  init(_ bytes: [UInt8], path: String) throws(FileProblem) {
    let parsed: (value: ConfigValue?, diagnostics: [Diagnostic]) = readYAML(bytes, named: path)
    var reader: ContextReader = ContextReader(diagnostics: parsed.diagnostics, path: path)
    let isEmpty: Bool = parsed.value == nil || parsed.value?.content == .null
    self.path = path
    self.originalText = String(decoding: bytes, as: UTF8.self)
    self.root = .unplaced(.map([]))
    if isEmpty {
      root.set("apiVersion", to: .unplaced(.string("configsync/v1")))
    } else if let value: ConfigValue = parsed.value {
      reader.checkFile(value)
      root = value
    }
    try reader.throwFirstError()
  }

  /// Reads a file. If it is missing or is /dev/null, there are no contexts.
  static func load(at path: String) throws(FileProblem) -> ContextFile {
    guard path != "/dev/null", let status: FileStatus = FileStatus(resolving: path) else {
      return try ContextFile([], path: path)
    }
    guard status.kind == .file else { throw FileProblem("'\(path)' is not a regular file") }
    // Anyone who can write the file can have credentials sent to their own server.
    guard status.mode & 0o002 == 0 else {
      throw FileProblem("any user can change '\(path)': run chmod o-w on it")
    }
    guard let bytes: Data = FileManager.default.contents(atPath: path) else {
      throw FileProblem(failedTo: "read", path)
    }
    return try ContextFile([UInt8](bytes), path: path)
  }

  /// Loads the file under a lock, and saves the changes that `change` makes.
  ///
  /// A new file has mode 0600. An existing one keeps its mode and owner, and a symbolic link to it.
  static func update(at path: String, _ change: (inout ContextFile) throws -> Void) throws {
    try SecretPath.checkCreatable(path)
    guard path != "/dev/null" else {
      throw FileProblem("can't save contexts: CONFIGSYNC_CONTEXTS_FILE is /dev/null")
    }
    let descriptor: Int32 = try lockDirectory(of: path)
    defer { close(descriptor) }
    var file: ContextFile = try load(at: path)
    let before: [UInt8] = file.root.canonicalJSON(nulls: .kept)
    try change(&file)
    guard file.root.canonicalJSON(nulls: .kept) != before else { return }
    if let status: FileStatus = FileStatus(resolving: path),
      status.mode & 0o200 == 0 || access(path, W_OK) != 0
    {
      throw FileProblem(
        "'\(path)' is read-only. Select a context with --context or CONFIGSYNC_CONTEXT")
    }
    try StagedFile(Array(file.text.utf8), for: path, FileAccess()).commit()
  }

  /// The name of the context that commands use by default.
  var current: String? {
    guard case .string(let name)? = root["current"]?.content, !name.isEmpty else { return nil }
    return name
  }

  /// The names of the contexts, sorted.
  var names: [String] {
    guard case .map(let members)? = root["contexts"]?.content else { return [] }
    return members.map(\.key).sorted()
  }

  /// Returns the other clusters of a context's group, sorted by name. Of several contexts for one cluster, the first counts.
  func otherClusters(inGroupOf name: String) -> [String] {
    guard let own: ClusterContext = try? context(named: name).context, !own.group.isEmpty else {
      return []
    }
    var endpoints = Set(own.endpoints)
    return names.filter { other in
      guard root["contexts"]?[other]?["group"]?.content == .string(own.group) else { return false }
      // An invalid context is reported when it is used.
      guard let found: ClusterContext = try? context(named: other).context else { return true }
      defer { endpoints.formUnion(found.endpoints) }
      return endpoints.isDisjoint(with: found.endpoints)
    }
  }

  var text: String { CommentedYAML(originalText).text(of: root) }

  /// Returns a context with absolute paths, and a warning for each unknown field.
  ///
  /// - Throws: `FileProblem` if the context is missing or invalid.
  func context(named name: String) throws(FileProblem) -> (
    context: ClusterContext, warnings: [String]
  ) {
    guard let value: ConfigValue = root["contexts"]?[name] else { throw missing(name) }
    var reader: ContextReader = ContextReader(diagnostics: [], path: path)
    let context: ClusterContext = reader.context(value, in: root)
    try reader.throwFirstError()
    return (context, reader.warnings)
  }

  /// Adds a context, or replaces the known fields of an existing one. Paths are saved as given.
  mutating func set(_ context: ClusterContext, named name: String) throws(FileProblem) {
    guard ClusterContext.isValid(name: name) else {
      throw FileProblem("a context's name \(ClusterContext.nameRule)")
    }
    if let problem: String = context.problem { throw FileProblem(problem) }
    var contexts: ConfigValue = root["contexts"] ?? .unplaced(.null)
    var entry: ConfigValue = contexts[name] ?? .unplaced(.null)
    let endpoints: [ConfigValue] = context.endpoints.map { .unplaced(.string($0)) }
    entry.set("endpoints", to: .unplaced(.sequence(endpoints)))
    for (key, field) in [("group", \ClusterContext.group), ("user", \.user)]
      + ClusterContext.fileFields
    {
      let text: String = context[keyPath: field]
      entry.set(key, to: text.isEmpty ? nil : .unplaced(.string(text)))
    }
    entry.set(
      "insecureSkipTlsVerify", to: context.insecureSkipTlsVerify ? .unplaced(.boolean(true)) : nil)
    contexts.set(name, to: entry)
    root.set("contexts", to: contexts)
  }

  /// Makes a context the current one; with nil, none is current.
  mutating func select(_ name: String?) throws(FileProblem) {
    if let name { _ = try context(named: name) }
    root.set("current", to: name.map { .unplaced(.string($0)) })
  }

  /// Removes a context. If it was the current one, none is current afterwards.
  mutating func remove(_ name: String) throws(FileProblem) {
    guard var contexts: ConfigValue = root["contexts"], contexts[name] != nil else {
      throw missing(name)
    }
    contexts.set(name, to: nil)
    root.set("contexts", to: contexts)
    if current == name { root.set("current", to: nil) }
  }

  private func missing(_ name: String) -> FileProblem {
    let advice: String =
      Spelling.nearest(to: name, among: names).map { "Did you mean '\($0)'?" }
      ?? (names.isEmpty
        ? "Create one with 'configsync context add'" : "It has: \(names.joined(separator: ", "))")
    return FileProblem("there is no context '\(name)' in '\(path)'. \(advice)")
  }

  /// Returns a descriptor that holds the lock until it is closed. Unlike a lock file, a lock on the
  /// directory leaves nothing behind, and all symbolic links to the file share it.
  private static func lockDirectory(of path: String) throws(FileProblem) -> Int32 {
    let directory: String =
      URL(fileURLWithPath: path).resolvingSymlinksInPath().deletingLastPathComponent().path
    // A failure matters only if the directory can't be opened afterwards.
    try? FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    let descriptor: Int32 = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw FileProblem(failedTo: "create or open", directory) }
    // NFS can't lock a directory. There the file is still replaced atomically.
    while flock(descriptor, LOCK_EX) != 0, errno == EINTR {}
    return descriptor
  }
}

extension ConfigValue {
  /// Returns a value that comes from no file.
  fileprivate static func unplaced(_ content: Content) -> ConfigValue {
    ConfigValue(content, at: SourceSpan(file: ""))
  }

  /// Sets or removes a member of a map. An existing member keeps its position and its comments.
  fileprivate mutating func set(_ key: String, to value: ConfigValue?) {
    var members: [Member] = []
    if case .map(let existing) = content { members = existing }
    let index: Int? = members.firstIndex { $0.key == key }
    switch (index, value) {
    case (let index?, let value?): members[index].value.content = value.content
    case (let index?, nil): members.remove(at: index)
    case (nil, let value?):
      members.append(Member(key: key, keySpan: SourceSpan(file: ""), value: value))
    case (nil, nil): break
    }
    content = .map(members)
  }
}
