import GitSource

/// The starter files for a source in a directory of a repository. Its name, prefix and CI jobs differ from
/// those of other directories, so that `init` can run once for each.
struct NestedStarter {
  private let path: String
  let name: String

  /// - Returns: nil for the repository root, and for a path that would need quoting in YAML or a shell.
  init?(in directory: SourceDirectory) {
    guard let path: String = directory.path,
      path.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._\/-]*/) != nil
    else { return nil }
    self.path = path
    name = path.replacing("/", with: "-")
  }

  /// Moves the files of a whole repository into the directory. Git hooks are left out, since a
  /// repository has only one set.
  func placed(_ files: [(String, String)]) -> [(String, String)] {
    files.filter { !$0.0.hasPrefix(".githooks/") }.map { file, content in
      let adapted: String =
        content
        .replacing("name: default\n", with: "name: \"\(name)\"\n")
        .replacing("prefix: /\n", with: "prefix: /\(name)/\n")
        .replacing(
          "Becomes /production/api/replicas, /production/api/log/level,",
          with: "Becomes /\(name)/production/api/replicas,"
        )
        .replacing("as /production/", with: "as /\(name)/production/")
      return ("\(path)/\(file)", adapted)
    }
  }

  /// Returns the next steps.
  ///
  /// - Parameter enter: the command that enters the repository, followed by `&&`; may be empty.
  func advice(after enter: String) -> String {
    """

    Next: \(enter)git add -A && git commit -m "Add \(name)" && configsync dev --path \(path) --source \(name)
    """
  }

  /// Adapts a CI job. It gets no path filter: a required check that does not run blocks a pull request.
  func job(_ content: String) -> String {
    // GitHub allows no dot in the ID of a job.
    let id: String = "configsync-" + name.replacing(".", with: "_")
    return
      content
      .replacing(#/configsync (plan|validate|test) /#) { "configsync \($0.1) --path \(path) " }
      .replacing("configsync comment ", with: "configsync comment --topic \(name) ")
      .replacing(": configsync\n", with: ": \(id)\n")
      .replacing("\"configsync-${{", with: "\"\(id)-${{")
      .replacing("\n  configsync:\n", with: "\n  \(id):\n")
      .replacing("\nconfigsync:\n", with: "\n\(id):\n")
  }
}
