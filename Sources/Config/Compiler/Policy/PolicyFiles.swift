import ConfigModel

/// The policies of a tree, and all files that they import.
enum PolicyFiles {
  /// Jsonnet imports only literal paths, so none is missed, even if an evaluation would not reach it.
  ///
  /// - Complexity: O(*n*) in the bytes of those files.
  static func paths(in tree: SourceTree, under settings: Settings) -> Set<String> {
    var open = settings.policies.flatMap { tree.policies(matching: $0.pattern) }.map(\.path)
    var found = Set(open)
    while let path = open.popLast() {
      guard let file = tree.file(at: path), file.byteCount <= CompilerLimits.fileBytes,
        let bytes = try? file.bytes()
      else { continue }
      open += imports(in: bytes).compactMap { RepositoryPath.resolve($0, from: path) }.filter {
        found.insert($0).inserted
      }
    }
    return found
  }

  /// Returns the strings after `import`, `importstr` and `importbin`.
  private static func imports(in bytes: [UInt8]) -> [String] {
    bytes.split(separator: Array("import".utf8), omittingEmptySubsequences: false).dropFirst()
      .compactMap { part in
        let start =
          part.startIndex + (["str", "bin"].contains { part.starts(with: $0.utf8) } ? 3 : 0)
        let rest = bytes[start...].drop { $0 <= 0x20 || "@(".utf8.contains($0) }
        guard let quote = rest.first, "'\"".utf8.contains(quote) else { return nil }
        return String(decoding: rest.dropFirst().prefix { $0 != quote }, as: UTF8.self)
      }
  }
}

extension SourceTree {
  func policies(matching pattern: Glob) -> [File] {
    // Every commit asks, so only the files under the pattern's literal start are read.
    files(below: String(decoding: pattern.fixedStart.utf8.dropFirst(), as: UTF8.self)).filter {
      JsonnetStage.isJsonnet($0.path) && !PolicyTests.isTest($0.path) && pattern.matches($0.path)
    }
  }
}
