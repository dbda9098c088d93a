import ConfigModel
import Testing

@testable import Compiler

/// Tests of staged commits that change both a value and who may read it.
struct CandidateExposureTests {
  private func policy(_ prefixes: [String]) -> AccessPolicy {
    var policy: AccessPolicy = AccessPolicy()
    policy.roles["r"] = prefixes.map { AccessPolicy.Grant(prefix: ExactText($0), access: .read) }
    policy.members["r"] = [ExactText("bob")]
    return policy
  }

  @Test(
    arguments: [
      (["/a/"], [], true), (["/a/"], [".nosecrets:/a/"], true), (["/a/key"], ["/a/k"], true),
      ([".nosecrets:/a/"], [], true), (["/a/"], ["/"], false), (["/a/", "/b/"], ["/a/"], false),
      ([".nosecrets:/a/"], ["/a/key"], false), ([], ["/a/"], false),
    ] as [([String], [String], Bool)])
  func nobodyKeepsALostPermissionDuringARollout(old: [String], new: [String], isRefused: Bool) {
    var settings: Settings = Settings()
    settings.access = policy(new)
    let error: Diagnostic? = settings.exposure(of: [ConfigPath(key: "/a/key")], to: policy(old))
    #expect((error != nil) == isRefused)
  }
}
