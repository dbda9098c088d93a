import Foundation
import RecordModel

/// The reason why a service does not take a configuration. Operators read it in the log and in `configsync status`.
public struct ConfigRejection: Error, Hashable, Sendable, CustomStringConvertible {
  /// The whole key that is wrong; nil if no single key is.
  public var key: String?
  /// The fault. It must not quote a secret.
  public var problem: String

  public init(_ problem: String, key: String? = nil) { (self.problem, self.key) = (problem, key) }

  public var description: String { key.map { "\($0): \(problem)" } ?? problem }
}

extension ConfigRejection {
  /// Length of the shortest secret that is looked for in a text. Shorter ones occur in any text by chance.
  private static let shortestSecret = 4

  /// Creates the form of an error that may leave the process.
  ///
  /// An unknown error may quote a value in any encoding, so beside secrets only its type is told.
  package init(_ error: any Error, about keys: ConfigKeys) {
    self =
      error as? ConfigRejection
      ?? ConfigRejection(
        keys.hasSecrets
          ? "\(type(of: error)) (message omitted because it may contain a secret)" : "\(error)")
    for secret in keys.secretTexts.sorted(by: { $0.utf8.count > $1.utf8.count })
    where secret.utf8.count >= ConfigRejection.shortestSecret {
      problem = problem.replacingOccurrences(
        of: secret, with: Plaintext.redacted, options: .literal)
    }
    problem = oneLine(problem, bytes: ConsumerLimits.reasonBytes)
    key = key.map { oneLine($0, bytes: ConsumerLimits.reasonBytes) }
  }
}

extension ConfigKeys {
  /// The secrets as a service may quote them.
  package var secretTexts: [String] {
    let values: [ValueTree] = all.flatMap { $0.sorted.map(\.entry) + ($0.own.map { [$0] } ?? []) }
      .filter(\.isSecret).map(ValueTree.stored)
    // A secret string may spell JSON, and the service may quote a part of that.
    return values.flatMap { $0.texts + $0.unmarked.texts }
  }
}

extension ValueTree {
  /// The strings and numbers in the tree.
  fileprivate var texts: [String] {
    switch typed {
    case .string(let text), .number(let text):
      [text.trimmingCharacters(in: .whitespacesAndNewlines)]
    case .list(let items): items.flatMap(\.texts)
    case .map(let members): members.sorted { $0.key < $1.key }.flatMap(\.value.texts)
    case .stored, .null, .boolean: []
    }
  }
}
