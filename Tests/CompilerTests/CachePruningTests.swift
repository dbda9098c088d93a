import ConfigModel
import Testing

@testable import Compiler

struct CachePruningTests {
  private func file(_ path: String, _ text: String) -> SourceTree.File {
    SourceTree.File(path: path, kind: .file, objectID: text, byteCount: text.utf8.count) {
      Array(text.utf8)
    }
  }

  @Test func theCacheFollowsTheTreeAndNotItsHistory() {
    let cache: CompileCache = CompileCache()
    let stable: [SourceTree.File] = (0..<10).map { file("s\($0).yaml", "x: \($0)\n") }
    var largest: Int = 0
    for number in 0..<600 {
      let tree = SourceTree(stable + [file("job\(number).yaml", "y: \(number)\n")])
      #expect(compile(tree, cache: cache).keySpace != nil)
      largest = max(largest, cache.entryCount)
    }
    #expect(largest < 200)
    #expect(cache.entryCount > stable.count)
    #expect(cache.filesMade == stable.count + 600, "no file is compiled twice")
  }
}
