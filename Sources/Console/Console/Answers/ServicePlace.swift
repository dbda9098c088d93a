/// The service and the environment that a key belongs to.
struct ServicePlace: Hashable, Sendable {
  private static let productionWords: [String] = ["prod", "production", "prd"]
  private static let environmentWords: [String] =
    productionWords + ["staging", "stage", "stg", "dev", "development", "test", "qa", "uat"]

  /// The service's path without the environment, such as `acme/api`.
  let service: String
  let environment: String
  /// The service's prefix in this environment, or its only key.
  let path: String
  /// True if the service has only the keys directly below `path`, beside the prefixes of other services.
  let isFlat: Bool

  /// Returns nil for a key without a prefix.
  ///
  /// - Parameters:
  ///   - sourcePrefix: the prefix of the key's source. A segment between it and the environment names a team.
  ///   - isDocument: true if the value is a JSON object, which can hold all settings of a service.
  init?(of key: String, sourcePrefix: String, isDocument: Bool) {
    let names: [String] = Self.names(in: key)
    guard let level: Int = Self.environmentLevel(among: names.dropLast() + [""]) else { return nil }
    let before: [String] = names[..<level].filter { !$0.isEmpty }
    let folder: String = names[...level].joined(separator: "/") + "/"
    let hasTeam: Bool = !before.isEmpty && level >= Self.names(in: sourcePrefix).count
    let isLeaf: Bool = level == names.count - 2
    environment = names[level]
    isFlat = !hasTeam && isLeaf && !isDocument && !before.isEmpty
    if hasTeam || isFlat {
      service = before.joined(separator: "/")
      path = folder
    } else {
      service = (before + [names[level + 1]]).joined(separator: "/")
      path = folder + names[level + 1] + (isLeaf ? "" : "/")
    }
  }

  var isProduction: Bool {
    Self.words(in: environment).contains(where: Self.productionWords.contains)
  }

  /// Splits a path at its slashes. A leading or final one gives an empty name.
  static func names(in path: String) -> [String] {
    path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
  }

  /// The store doesn't know which level holds the environments. Without a usual name, it is the first.
  static func environmentLevel(among names: [String]) -> Int? {
    let levels: [Int] = names.indices.filter { !names[$0].isEmpty }
    return levels.first { words(in: names[$0]).contains(where: environmentWords.contains) }
      ?? levels.first
  }

  private static func words(in name: String) -> [String] {
    name.lowercased().split { !$0.isLetter }.map(String.init)
  }
}
