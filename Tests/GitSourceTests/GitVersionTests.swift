import Testing

@testable import GitSource

struct GitVersionTests {
  @Test(arguments: [
    "git version 2.32.0", "git version 2.100.1 (Apple Git-146)", "git version 3.0.0",
  ])
  func accepts(output: String) throws { try GitVersion.check(output: output) }

  @Test(arguments: ["git version 2.30.2", "git version 2.4.11", "git version 1.99.0"])
  func refuses(output: String) {
    #expect(throws: GitError.self) { try GitVersion.check(output: output) }
  }
}
