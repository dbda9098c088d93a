import Testing

@testable import GitSource

struct FetchFailureTests {
  @Test(arguments: [
    ("fatal: couldn't find remote ref refs/heads/relese", "no branch or tag 'relese'"),
    ("ssh: connect to host x port 22: Connection refused\nfatal: Could not read", "was refused"),
    (
      "git@x: Permission denied (publickey).\nfatal: Could not read from remote",
      "rejected the SSH key"
    ),
    (
      "@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\nHost key verification failed.",
      "host key has changed"
    ),
    ("Load key \"/k\": error in libcrypto\ngit@x: Permission denied (publickey).", "newline"),
    ("fatal: Authentication failed for 'https://x/y.git/'", "refuses the password or token"),
    (
      "fatal: unable to access 'https://x/': server certificate verification failed. CAfile: none",
      "unknown CA"
    ),
    ("", "git gave no reason"), ("fatal: something new\u{1b}[31m", "something new [31m"),
  ])
  func theCauseIsNamed(text: String, cause: String) throws {
    let remote = try #require(try GitRemote("https://x/y.git"))
    let error = FetchFailure.error(text, ["relese"], remote)
    #expect(error.description.contains(cause), "\(error)")
  }

  @Test(arguments: [("fatal: write error", true), ("remote: fatal: write error", false)])
  func aFullDiskIsTheMirrorsUnlessTheServerReportsIt(line: String, isLocal: Bool) {
    let error: GitError? = FetchFailure.fullDisk(line + ": No space left on device\n", in: "/m")
    #expect((error?.description ?? "").hasPrefix("can't write to the mirror in /m: No") == isLocal)
  }

  @Test(arguments: [(true, "refuses the password"), (false, "use --git-password-file")])
  func aPromptMeansARejectionOnlyIfAPasswordWasSent(sentPassword: Bool, cause: String) throws {
    let remote = try #require(try GitRemote("https://x/y.git"))
    let error: GitError = FetchFailure.error(
      "error: unable to read askpass response from '/bin/false'\nfatal: could not read Username",
      [], remote, sentPassword: sentPassword)
    #expect(error.description.contains(cause))
    #expect(!error.description.contains("/bin/false"))
  }
}
