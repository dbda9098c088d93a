import ConfigModel

extension SourceTree {
  /// The most symbolic links that are followed in a row.
  private static let linkDepth: Int = 8

  /// Returns the regular file that a symbolic link leads to; nil if the tree has none.
  func target(of link: File) -> File? {
    var file: File = link
    for _ in 0..<Self.linkDepth where file.kind == .symlink {
      // A link that can't be read counts as leading nowhere.
      guard file.byteCount <= CompilerLimits.pathBytes, let text: [UInt8] = try? file.bytes(),
        let path: String = RepositoryPath.resolve(
          String(decoding: text, as: UTF8.self), from: file.path),
        let next: File = self.file(at: path)
      else { return nil }
      file = next
    }
    return file.kind == .file ? file : nil
  }
}
