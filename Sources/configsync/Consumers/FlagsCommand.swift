import ArgumentParser
import ConfigSyncClient
import Identity
import Logging
import Sidecar

struct FlagsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "flags", abstract: "Serve feature flags to OpenFeature flagd providers.",
    discussion: """
      The prefix must contain flagd flag definitions, published as documents, leaves or raw JSON. \
      'configsync schema flags' prints their schema. Configure providers to use the 'in-process' \
      resolver. Runs until interrupted.

      Example:
        configsync flags --prefix /production/flags/
      """)

  @OptionGroup var keys: ConsumerOptions

  @Option(
    help: "The HOST:PORT to listen on for providers. Anyone who can reach it can read the flags.")
  var listen = "127.0.0.1:8015"

  @Option(help: "A PEM file with the TLS certificate for --listen.")
  var listenCertFile = ""

  @Option(help: "A PEM file with the private key for --listen-cert-file.")
  var listenKeyFile = ""

  @OptionGroup var last: LastKeysOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup var logging: LoggingOptions

  func run() async throws {
    var (settings, tls) = (try keys.settings(cluster, logging.makeLogger("flags")), TLSSettings())
    (settings.cache, tls.certificateFile, tls.keyFile) = (
      last.preparedCache(), listenCertFile, listenKeyFile
    )
    let make = { @Sendable [keys, logger = settings.logger] (found: ConfigKeys) in
      try keys.checkPresence(of: found)
      let set: FlagSet = try FlagSet(found.merged())
      for warning in set.warnings {
        logger.warning("a flag can't be evaluated", metadata: ["reason": "\(warning)"])
      }
      return set
    }
    let flags = try await settings.explaining {
      try await LiveConfiguration(settings, making: make)
    }
    try await runService(settings.logger) { [listen, tls, logger = settings.logger] in
      try await FlagServer(flags, logger: logger).run(on: listen, tls: tls) { port in
        logger.info("serving flags", metadata: ["port": "\(port)"])
      }
    }
  }
}
