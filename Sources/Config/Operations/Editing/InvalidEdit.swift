import Checkout
package import Compiler
package import GitSource
package import RecordModel

/// An edit that was not written, because its result has errors.
package struct InvalidEdit: Error {
  package let edit: KeyEdit
  /// The result, with only its errors.
  package private(set) var compilation: Compilation
  package let directory: SourceDirectory

  /// - Throws: `InvalidEdit` if the compilation has no key space.
  package static func check(
    _ compilation: Compilation, of edit: KeyEdit, in repository: GitRepository
  ) throws(InvalidEdit) {
    guard compilation.keySpace == nil else { return }
    var invalid = InvalidEdit(edit: edit, compilation: compilation, directory: repository.directory)
    invalid.compilation.diagnostics.removeAll { $0.severity != .error }
    throw invalid
  }
}

extension GitRepository {
  /// Returns the edit of some files, whose history is not checked yet.
  ///
  /// - Throws: `OperationError` if no edit does what was asked; `InvalidEdit`.
  package func edit(
    _ tree: SourceTree, for request: KeyRequest, sealer: KeyEdit.Sealer?, cache: CompileCache
  ) throws -> KeyEdit {
    try requireSingleSource(in: tree)
    let edit: KeyEdit
    do {
      edit = try KeyEdit(request, in: tree, cache: cache, sealer: sealer)
    } catch let error as EditableFile.Problem {
      throw OperationError(.refused, "nothing was written: " + TerminalText.line(error.description))
    }
    try InvalidEdit.check(edit.after, of: edit, in: self)
    return edit
  }
}
