import BinaryCoding
import ConfigModel

/// Identifies findings across runs by code, file, key and message. Lines are left out, since they
/// move.
enum FindingIdentity {
  /// Returns an id for each finding, in the same order. Equal findings get different ids.
  static func all(of findings: [Diagnostic]) -> [String] {
    var seen: [UInt64: UInt64] = [:]
    return findings.map { finding in
      let text = [
        finding.code.rawValue, finding.span.file, finding.key?.text ?? "", finding.message,
      ]
      .joined(separator: "\0")
      let hash = chainHash(Array(text.utf8)[...], after: 0)
      let count = seen[hash, default: 0]
      seen[hash] = count + 1
      let identity = count == 0 ? hash : chainHash([], after: hash &+ count)
      let digits = String(identity, radix: 16)
      return String(repeating: "0", count: 16 - digits.count) + digits
    }
  }
}
