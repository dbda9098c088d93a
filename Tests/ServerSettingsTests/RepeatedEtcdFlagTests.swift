import ServerSettings
import Testing

/// Tests of the repetitions that disappear in the translation of etcd's flags.
struct RepeatedEtcdFlagTests {
  @Test func aBooleanThatIsBothTrueAndFalseIsReported() throws {
    let flags: [String] = ["--client-cert-auth", "--client-cert-auth=false"]
    for written in [flags, flags.reversed()] {
      let line: EtcdCommandLine = try EtcdCommandLine(written)
      #expect(line.arguments == ["--client-cert-auth"])
      #expect(line.notices == ["--client-cert-auth was given as both true and false; using true"])
    }
    #expect(try EtcdCommandLine([flags[0], flags[0]]).notices.isEmpty)
  }

  @Test func aSecondConfigFileIsReported() throws {
    let line: EtcdCommandLine = try EtcdCommandLine(["--config-file=a", "--config-file", "b"]) {
      Array("name: \($0)".utf8)
    }
    #expect(line.arguments.contains("--name=b"))
    #expect(line.notices.contains("--config-file takes one value but was given 2; using the last"))
  }
}
