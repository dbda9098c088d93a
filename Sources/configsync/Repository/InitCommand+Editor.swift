import Checkout
import Compiler
import ConfigModel
import Foundation
import GitSource

extension InitCommand {
  /// The schemas of the settings. They are local, so editors work offline, and hidden, so they are
  /// never published, whatever `root` is.
  static let editorSchemas: [(String, String)] = [
    (".schemas/configsync.schema.json", ConfigurationSchema.configuration),
    (".schemas/access.schema.json", ConfigurationSchema.access),
  ]

  /// Adds the schema of each rule and the YAML tags to the editor's settings.
  func writeEditorSettings() throws {
    let name: String = path.prefix + EditorSettings.fileName
    let url = URL(fileURLWithPath: directory).appendingPathComponent(name)
    let old: Data? = FileManager.default.contents(atPath: url.path)
    guard editor || old == nil else { return print("kept     \(name)") }
    let source: String = directory + "/" + path.prefix
    let settings: [UInt8] = Array(
      FileManager.default.contents(atPath: source + Settings.fileName) ?? Data())
    // Outside a repository, the rules are known, but not the files of composed documents.
    let tree: SourceTree =
      (try? GitRepository.nearest(to: source, path: nil).workingTree())
      ?? SourceTree([
        SourceTree.File(path: Settings.fileName, byteCount: settings.count) { settings }
      ])
    let new = Data(try EditorSettings(for: tree).merged(into: Array(old ?? Data())))
    guard new != old else { return print("kept     \(name)") }
    try FileManager.default.createDirectory(
      at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
    try new.write(to: url.resolvingSymlinksInPath(), options: .atomic)
    print("\(old == nil ? "created" : "updated")  \(name)")
  }
}
