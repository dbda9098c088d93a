import ArgumentParser

/// Flags that keep one user from using up what a member can do. 0 is no limit.
struct UserLimitOptions: ParsableArguments {
  @Option(help: "The maximum number of open connections. 0: unlimited.")
  var maxUserConnections = environment("MAX_USER_CONNECTIONS", 0)

  @Option(help: "The maximum number of watches. 0: unlimited.")
  var maxUserWatches = environment("MAX_USER_WATCHES", 0)

  @Option(help: "The maximum number of leases. 0: unlimited.")
  var maxUserLeases = environment("MAX_USER_LEASES", 0)

  @Option(help: "The maximum number of request bytes per second. 0: unlimited.")
  var maxUserRequestBytes = environment("MAX_USER_REQUEST_BYTES", 0)
}
