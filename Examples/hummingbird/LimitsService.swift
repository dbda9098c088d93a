import ConfigSyncClient
import Foundation
import Hummingbird

/// The keys below `/production/api/limits/`.
struct Limits: Decodable, Sendable {
  var itemsPerOrder: Int
  var itemsForDiscount: Int
  var reservation: Duration

  /// Checks what the repository's schema can't: how two values relate.
  func validate() throws {
    guard itemsForDiscount <= itemsPerOrder else {
      throw ConfigRejection("no order could get the discount")
    }
  }
}

/// A shop whose limits change with a commit: `swift run limits-example PORT`.
@main enum LimitsService {
  static func main() async throws {
    let environment = ProcessInfo.processInfo.environment
    var settings = ConsumerSettings(
      endpoints: environment["CONFIGSYNC_ENDPOINTS", default: "http://127.0.0.1:2379"].components(
        separatedBy: ","),
      prefix: "/production/api/limits/")
    settings.cache = environment["LIMITS_CACHE"].map { .init(file: $0) }
    let configuration: LiveConfiguration<Limits>
    do {
      configuration = try await LiveConfiguration(settings, validate: { try $0.validate() })
    } catch {
      print("the service has no configuration: \(error)")
      exit(1)
    }

    let router = Router()
    router.post("orders/:items") { _, context -> String in
      // The request reads the limits once, so all that it sees is of one commit.
      let limits = configuration.value
      let items = try context.parameters.require("items", as: Int.self)
      guard items <= limits.itemsPerOrder else {
        throw HTTPError(.contentTooLarge, message: "at most \(limits.itemsPerOrder) items")
      }
      return
        "reserved for \(limits.reservation)\(items >= limits.itemsForDiscount ? ", with a discount" : "")\n"
    }

    let port = CommandLine.arguments.dropFirst().first.flatMap(Int.init) ?? 8080
    try await Application(
      router: router, configuration: .init(address: .hostname("127.0.0.1", port: port)),
      services: [configuration]
    ).runService()
  }
}
