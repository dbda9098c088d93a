package import ConfigModel
import Crypto
import TextCoding

/// The branch of a pull request. Its name ends with a hash of the purpose, by which a repeated command finds the pull
/// request although its commit has another ID.
package struct ProposalBranch: Sendable {
  package let name: String
  private let base: String
  private let suffix: String

  /// - Parameter purpose: bytes that are equal exactly if two commits are meant to do the same.
  package init(for commit: CommitID, into base: String, purpose: [UInt8]) {
    self.base = base
    suffix =
      "-"
      + SHA256.hash(data: purpose).prefix(6).hexadecimal
    name = "configsync/" + commit.short + suffix
  }

  /// Returns the open pull request with the same purpose.
  package func duplicate(among requests: [OpenPullRequest]) -> OpenPullRequest? {
    requests.first {
      $0.base == base && $0.branch?.hasPrefix("configsync/") == true
        && $0.branch?.hasSuffix(suffix) == true
    }
  }

  /// Returns true if a pull request of `duplicate(among:)` still has the commit that its branch was created with.
  package static func isUntouched(_ request: OpenPullRequest) -> Bool {
    request.branch?.hasPrefix("configsync/" + request.head.short) == true
  }
}
