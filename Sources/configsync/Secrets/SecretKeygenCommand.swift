import ArgumentParser
import Checkout
import Sealing

struct SecretKeygenCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "keygen", abstract: "Generate a repository's encryption keys.",
    discussion: """
      Writes the private key to --out and the public keys to .configsync.pub or --seal-to, which \
      you should commit. Each value is also sealed to a recovery key, so it can be recovered if \
      the primary key is lost.

      Example:
        configsync secret keygen --out ~/acme.key --recovery-out ~/acme-recovery.key
      """)

  @OptionGroup var repository: RepositoryOptions

  @Option(help: "The private key file to create, outside the repository.")
  var out: String

  @Option(
    help: ArgumentHelp(
      "The public key file to write, as 'sealTo' names it. Default: .configsync.pub.",
      valueName: "file"))
  var sealTo: String?

  @Option(help: "The file to create for the recovery private key. Store it offline.")
  var recoveryOut: String?

  @Option(
    help: "The public key of an existing recovery key: configsync1… or age1…. Repeatable.")
  var recovery: [String] = []

  @Flag(help: "Don't use a recovery key. If the private key is lost, all sealed values are lost.")
  var noRecovery = false

  @Flag(help: "Use post-quantum X-Wing keys instead of X25519.")
  var postQuantum = false

  @Flag(
    help:
      "Replace the keys in the public key file. Then run 'secret rotate' to reseal its values.")
  var replace = false

  private var algorithm: SealingAlgorithm { postQuantum ? .xWing : .x25519 }

  func validate() throws {
    guard noRecovery == (recoveryOut == nil && recovery.isEmpty) else {
      throw ValidationError(
        """
        specify a recovery key (--recovery-out FILE or --recovery PUBLIC-KEY), or pass \
        --no-recovery
        """)
    }
    guard out != recoveryOut else {
      throw ValidationError("--out and --recovery-out must be different files")
    }
    for text in recovery {
      guard let key = PublicSealingKey(text) else {
        throw ValidationError("--recovery must be a public key: configsync1… or age1…")
      }
      guard !postQuantum || key.algorithm == .xWing else {
        throw ValidationError(
          "with --post-quantum, an X25519 recovery key would be the weak point: use --recovery-out"
        )
      }
    }
  }

  func run() throws {
    let folder = try SealingFolder(repository.open())
    var generation = KeyGeneration(
      keyFile: try folder.keyFile(named: sealTo), privateKeyFile: out, recoveryKeyFile: recoveryOut)
    generation.recoveryKeys = recovery
    generation.algorithm = algorithm
    generation.replacesKeys = replace
    try generation.run(in: folder, ignore: PrivateData.ignore(file:)) { print($0) }
  }
}
