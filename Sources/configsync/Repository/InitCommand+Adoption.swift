import ArgumentParser
import Compiler
import ConfigModel
import Foundation
import GitSource
import Importer

extension InitCommand {
  private static let recipes: String =
    "Documentation/reference/migration.md#other-layouts shows how to map layers manually"

  /// The most lines about files that are not mapped.
  private static let listedFiles: Int = 10

  var settingsPath: String { "\(directory)/\(path.prefix)\(Settings.fileName)" }

  func adoptRepository() throws {
    guard !FileManager.default.fileExists(atPath: settingsPath) else {
      throw CommandFailure(
        .unknown, "\(path.prefix)\(Settings.fileName) already exists: remove it to start again")
    }
    let tree: SourceTree = try workingTree()
    var adoption: Adoption = try layout.isEmpty ? recognized(in: tree) : declared(in: tree)
    let name: String? = NestedStarter(in: path)?.name
    var report = AdoptionReport(
      of: Self.adding([Settings.fileName: adoption.settings(name: name)], to: tree))
    guard !layout.isEmpty || !report.missesMostLayers else {
      throw unknownLayout(
        "the layout of \(adoption.layout) would leave most files unmapped",
        of: report.unmappedLayers)
    }
    if !layout.isEmpty, let error: Diagnostic = report.settingsError {
      throw CommandFailure(
        .no,
        printableLine(
          "nothing was written, because the patterns don't fit together: \(error.message)"))
    }
    var files: [String: String] = [Settings.fileName: adoption.settings(name: name)]
    if tree.file(at: Self.agentsFile) == nil {
      files[Self.agentsFile] = Self.agentsText
      // Some layouts publish every file as it is.
      if AdoptionReport(of: Self.adding(files, to: tree)).keyCount != report.keyCount {
        adoption.ignore(Self.agentsFile)
        files[Settings.fileName] = adoption.settings(name: name)
        report = AdoptionReport(of: Self.adding(files, to: tree))
      }
    }
    if let settings: Settings = Self.settings(in: Data(files[Settings.fileName, default: ""].utf8))
    {
      try checkOuterSources(admit: settings.prefix)
    }
    for file in [Settings.fileName, Self.agentsFile] {
      let isSettings: Bool = file == Settings.fileName
      print(
        try write(files[file], to: file) + path.prefix + file
          + (isSettings ? ", for the layout of \(adoption.layout)" : ""))
    }
    try show(report, of: adoption)
  }

  /// Writes a file unless it exists, and returns the start of the line that says so.
  private func write(_ text: String?, to file: String) throws -> String {
    let location: String = "\(directory)/\(path.prefix)\(file)"
    guard let text, !FileManager.default.fileExists(atPath: location) else { return "kept     " }
    do {
      try Data(text.utf8).write(to: URL(fileURLWithPath: location), options: .withoutOverwriting)
    } catch {
      throw CommandFailure(.unknown, "can't write '\(location)': \(error.localizedDescription)")
    }
    return "created  "
  }

  private static func adding(_ files: [String: String], to tree: SourceTree) -> SourceTree {
    tree.applying(
      files.sorted { $0.key < $1.key }.map { path, text in
        (path, SourceTree.File(path: path, byteCount: text.utf8.count) { Array(text.utf8) })
      })
  }

  private func declared(in tree: SourceTree) throws -> Adoption {
    do {
      return try DeclaredLayout(layout, in: tree).adoption
    } catch {
      throw CommandFailure(.no, printableLine("nothing was written: \(error)"))
    }
  }

  private func recognized(in tree: SourceTree) throws -> Adoption {
    if let error: Diagnostic = Adoption.syntaxErrors(in: tree).first {
      throw CommandFailure(
        .no,
        printableLine("\(path.prefix)\(error.span.file):\(error.span.start.line): \(error.message)")
      )
    }
    let candidates: [Adoption] = Adoption.candidates(
      in: tree, on: try GitRepository(directory).branchName(of: "HEAD"))
    guard !candidates.isEmpty else {
      throw unknownLayout(
        "found no layout of Helm, Spring Cloud Config, Hiera, git2consul or gonsul",
        of: Adoption.dataFiles(in: tree))
    }
    return try selection(among: candidates)
  }

  /// Prints where some files are, and returns the failure that shows how to declare their layout.
  private func unknownLayout(_ cause: String, of files: [String]) -> CommandFailure {
    printShapes(of: files)
    return CommandFailure(
      .no,
      """
      \(cause), so nothing was written. Name each layer, lowest precedence first, as in:
        configsync init --adopt\(path.path.map { " --path \($0)" } ?? "") --layout 'defaults/{app}.yaml' --layout '{env}/{app}/values.yaml'
      """)
  }

  private func printShapes(of files: [String]) {
    let shapes: [(pattern: String, count: Int)] = PathShapes.of(files)
    for (pattern, count) in shapes.prefix(Self.listedFiles) {
      print(
        printableLine(
          "not mapped: \(path.prefix)\(pattern)" + (count > 1 ? " (\(count) files)" : "")))
    }
    let rest: Int = shapes.dropFirst(Self.listedFiles).map(\.count).reduce(0, +)
    if rest > 0 { print("not mapped: " + counted(rest, "other file")) }
  }

  private func selection(among candidates: [Adoption]) throws -> Adoption {
    let selected: [Adoption] = candidates.filter { candidate in
      from.map { path.prefix + candidate.origin == String($0.trimmingPrefix("./")) } ?? true
    }
    if selected.count == 1 { return selected[0] }
    for candidate in candidates {
      print(
        printableLine(
          "--from \(Quoting.shell(path.prefix + candidate.origin))  (\(candidate.layout))"))
    }
    throw CommandFailure(
      .no,
      (from == nil
        ? "the repository has \(candidates.count) layouts" : "--from names none of the layouts")
        + ", so nothing was written. Repeat the command with one of these flags")
  }

  private func show(_ report: AdoptionReport, of adoption: Adoption) throws {
    for (label, names) in report.found {
      print(printableLine("\(label): " + shortList(of: names, limit: 30)))
    }
    for note in adoption.notes { print(printableLine("note: \(note)")) }
    if report.unmappedLayers.count > Self.listedFiles {
      printShapes(of: report.unmappedLayers)
    } else {
      for file in report.unmappedLayers {
        print(printableLine("not mapped: \(path.prefix)\(file)"))
      }
    }
    for release in adoption.pinned { print(printableLine("pinned, not mapped: \(release)")) }
    let flag: String = path.path.map { " --path \($0)" } ?? ""
    guard let count: Int = report.keyCount else {
      throw CommandFailure(.no, "the files have errors: 'configsync validate\(flag)' lists them")
    }
    // A declared layout says which files are meant.
    guard report.unmappedLayers.isEmpty || !layout.isEmpty else {
      throw CommandFailure(
        .no,
        "the adoption is incomplete: add each file that is not mapped under 'compose' in \(path.prefix)\(Settings.fileName), "
          + "or ignore it by name under 'files'. \(Self.recipes)")
    }
    guard adoption.pinned.isEmpty else {
      throw CommandFailure(
        .no,
        "the adoption is incomplete: a source follows one branch or tag, so a release that is pinned to another needs its own source"
      )
    }
    print("\nKeys: \(count). Next: configsync validate\(flag) && configsync build\(flag)")
  }

  /// Refuses a source that could never be applied, and points out a repository that can be adopted.
  func checkSurroundings() throws {
    guard !FileManager.default.fileExists(atPath: settingsPath) else { return }
    if let nested = NestedStarter(in: path) {
      try checkOuterSources(admit: ConfigPath.root.appending(nested.name))
    }
    // A new directory has no tree yet.
    guard
      let adoption: Adoption = (try? workingTree()).flatMap({ Adoption.candidates(in: $0).first })
    else {
      return
    }
    printError(
      "configsync: note: this repository has the layout of \(adoption.layout). To use its files instead of the examples, remove the files below and run 'configsync init --adopt'"
    )
  }

  private func checkOuterSources(admit prefix: ConfigPath) throws {
    let names: [Substring] = path.prefix.split(separator: "/")
    for file in names.indices.map({ names[..<$0].map { $0 + "/" }.joined() + Settings.fileName }) {
      guard
        let outer = FileManager.default.contents(atPath: "\(directory)/\(file)").flatMap(
          Self.settings),
        outer.prefix.overlaps(prefix), !outer.delegated.covers(prefix)
      else { continue }
      let fix: String =
        prefix.isInside(outer.prefix)
        ? "add 'delegate: [\(prefix.inside)]' to \(file), and repeat this command"
        : "choose another directory"
      throw CommandFailure(
        .unknown,
        "the new prefix '\(prefix.inside)' overlaps that of source '\(outer.name)': \(fix)")
    }
  }

  private func workingTree() throws -> SourceTree {
    guard FileManager.default.fileExists(atPath: directory + "/.git") else {
      throw CommandFailure(
        .unknown,
        "'\(directory)' is not the top of a Git repository; for a subdirectory, use --path")
    }
    do {
      return try GitRepository(directory, directory: path).workingTree()
    } catch {
      throw CommandFailure(.unknown, "\(error)")
    }
  }

  private static func settings(in data: Data) -> Settings? {
    readSettings(SourceTree(contents: [Settings.fileName: Array(data)]))
  }
}
