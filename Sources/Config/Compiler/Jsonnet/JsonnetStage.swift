import ConfigModel
import Jsonnet

/// The result of evaluating a Jsonnet file.
struct JsonnetValue: Sendable {
  /// The value; nil after a failure, which the diagnostics explain.
  var value: ConfigValue?
  var diagnostics: [Diagnostic] = []
}

/// Evaluates the Jsonnet files of a tree. Each is evaluated once.
///
/// Imports are files of the same tree. The cache keeps a result together with the object ids of the
/// file and its imports.
final class JsonnetStage {
  /// The inputs of a program except for its imports.
  struct Key: Hashable, Sendable {
    var path: ConfigPath
    var objectID: String
    var namespace: ConfigPath
    var source: String
  }

  /// The result of a program and the imports that it was made from.
  struct Memory: Sendable {
    /// The path that each import led to; nil if there was no such file.
    var imports: [JsonnetResult.ImportRequest: ConfigPath?]
    var objects: [ConfigPath: String]
    var value: JsonnetValue
  }

  private let sources: JsonnetSources
  private let settings: Settings
  private let cache: CompileCache
  private var values: [ConfigPath: JsonnetValue] = [:]
  /// The results that can be reused, because the object ids of all their sources are known.
  private var memories: [ConfigPath: Memory] = [:]

  private let deadline: JsonnetDeadline

  init(
    _ tree: SourceTree, _ settings: Settings, _ cache: CompileCache, by deadline: JsonnetDeadline
  ) {
    self.deadline = deadline
    sources = JsonnetSources(tree)
    self.settings = settings
    self.cache = cache
  }

  static func isJsonnet(_ name: String) -> Bool {
    ConfigPath.name(name, endsIn: ".jsonnet")
  }

  /// Returns the value of a file, and evaluates the file if necessary.
  func value(of file: SourceTree.File, named name: String) -> JsonnetValue {
    if values[ConfigPath(escaped: file.path)] == nil { evaluate([(file, name)]) }
    return values[ConfigPath(escaped: file.path)] ?? JsonnetValue()
  }

  /// Returns the value of a file with its imports; nil if it can't be reused.
  func memory(of file: SourceTree.File) -> Memory? { memories[ConfigPath(escaped: file.path)] }

  private func key(of file: SourceTree.File, named name: String) -> Key? {
    file.objectID.map {
      Key(
        path: ConfigPath(escaped: file.path), objectID: $0,
        namespace: ConfigPath(escaped: JsonnetStage.namespace(of: name)), source: settings.name)
    }
  }

  private static func namespace(of name: String) -> String {
    let segments = ConfigPath.segments(of: name)
    return segments.count > 1 ? segments[0] : ""
  }

  /// Evaluates several files together, which is much faster than evaluating each alone.
  func evaluate(_ files: [(file: SourceTree.File, name: String)]) {
    var programs: [(JsonnetProgram, Key?)] = []
    for (file, name) in files {
      let path = ConfigPath(escaped: file.path)
      let key = key(of: file, named: name)
      if let key, let known = cache.jsonnet(key), isCurrent(known) {
        values[path] = known.value
        memories[path] = known
        continue
      }
      var diagnostics: [Diagnostic] = []
      guard let source = sources.read(file, &diagnostics) else {
        values[path] = JsonnetValue(diagnostics: diagnostics)
        continue
      }
      let variables = [
        ("namespace", JsonnetStage.namespace(of: name)), ("file", file.path),
        ("source", settings.name),
      ]
      programs.append(
        (JsonnetProgram(name: file.path, source: source, variables: variables), key))
    }
    run(programs)
  }

  private func run(_ programs: [(program: JsonnetProgram, key: Key?)]) {
    guard !programs.isEmpty else { return }
    let results = JsonnetEvaluator.evaluate(
      programs.map(\.program), by: deadline, load: sources.load)
    for ((program, key), result) in zip(programs, results) {
      var value = self.value(of: program, result)
      let paths: [ConfigPath] =
        [ConfigPath(escaped: program.name)] + result.imports.compactMap(sources.path).sorted()
      if let refusal: Diagnostic = paths.compactMap({
        sources.texts[$0].flatMap(RefusedFunction.error)
      }).first {
        // The function also crashes the evaluator, whose error would name another cause.
        value.diagnostics =
          value.value == nil ? [RefusedFunction.failure(refusal)] : value.diagnostics + [refusal]
      }
      if let output: ConfigValue = value.value {
        value.diagnostics += LossyNumbers.warnings(
          in: output, madeFrom: paths.compactMap { sources.texts[$0] })
      }
      values[ConfigPath(escaped: program.name)] = value
      // A result that depends on the machine is not reused.
      if let key, result.isLasting, !value.diagnostics.isUnread { remember(value, key, result) }
    }
  }

  private func value(of program: JsonnetProgram, _ result: JsonnetResult) -> JsonnetValue {
    switch result.value {
    // libjsonnet writes U+FFFD for text that it can't decode, for example in `std.parseJson`.
    case .success(let json) where SourceText.contains(Array("\u{fffd}".utf8), in: json):
      let finding = Diagnostic(
        .jsonnetRuntime, at: SourceSpan(file: program.name),
        "the output contains U+FFFD, the replacement character for invalid Unicode, and is "
          + "not published",
        hint: "to publish this character, put it in a YAML or JSON file")
      return JsonnetValue(diagnostics: [finding])
    case .success(let json): return JsonnetOutput.read(json, file: program.name)
    case .failure(let failure):
      if let unread = sources.unread { return JsonnetValue(diagnostics: [unread]) }
      let report = JsonnetReport(sources: sources, imports: result.imports)
      return JsonnetValue(diagnostics: [report.diagnostic(of: failure, in: program.name)])
    }
  }

  // MARK: - Memory

  private func remember(_ value: JsonnetValue, _ key: Key, _ result: JsonnetResult) {
    guard let memory: Memory = sources.memory(of: value, importing: result.imports) else { return }
    memories[key.path] = memory
    cache.remember(memory, for: key, bytes: (try? result.value.get().count) ?? 0)
  }

  /// Returns true if all imports still lead to the same files with the same content. The program's
  /// own file is not checked.
  func isCurrent(_ memory: Memory) -> Bool { sources.isCurrent(memory) }
}

extension JsonnetResult {
  /// True if another run would have the same result.
  fileprivate var isLasting: Bool {
    guard case .failure(let failure) = value else { return true }
    return failure.kind != .limit && failure.kind != .unavailable
  }
}
