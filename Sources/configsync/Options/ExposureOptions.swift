import ArgumentParser
import GRPCServer
import Logging

/// Flag `--insecure` of members and relays.
struct InsecureFlag: ParsableArguments {
  @Flag(
    help:
      "Listen beyond loopback without TLS or authentication. Anyone who can connect may then get all keys and secrets. Or set CONFIGSYNC_INSECURE=true."
  )
  private var insecure: Bool = false
  private var isSetByVariable: Bool = environmentSwitch("INSECURE")

  var isSet: Bool { insecure || isSetByVariable }
}

/// Flags that admit web pages, named like etcd's.
struct PageOptions: ParsableArguments {
  @Option(
    help:
      "The origins whose web pages may send requests, such as https://tools.example.com, comma-separated."
  )
  var cors: String = environment("CORS", "")

  @Option(
    help:
      "Further host names under which HTTP clients reach a loopback listener without TLS, or any listener of 'dev', comma-separated."
  )
  var hostWhitelist: String = environment("HOST_WHITELIST", "")

  func validate() throws {
    for origin in cors.commaSeparated where origin != "*" && !origin.contains("://") {
      throw ValidationError("--cors: '\(printableLine(origin))' needs a scheme, as in https://HOST")
    }
  }

  /// - Parameter consoleURL: empty if there is none.
  func policy(
    checking hostCheck: PagePolicy.HostCheck = .onLoopback, consoleURL: String = "", logger: Logger
  ) -> PagePolicy {
    var policy = PagePolicy(
      origins: cors.commaSeparated, hosts: hostWhitelist.commaSeparated + consoleURL.commaSeparated,
      hostCheck: hostCheck)
    policy.log = { logger.warning("refused a request", metadata: ["reason": "\($0)"]) }
    return policy
  }
}
