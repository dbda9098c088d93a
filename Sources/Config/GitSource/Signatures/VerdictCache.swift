import ConfigModel
import Foundation
import Synchronization

/// Recent verdicts on signatures. They save work because each poll checks whether the signatures
/// of refused commits still have the same verdicts.
///
/// A verdict is reused for a minute, since keys expire, and only while the files with the trusted
/// keys are unchanged.
final class VerdictCache: Sendable {
  struct Stamp: Equatable {
    var size: Int?
    var changed: Date?
    var number: Int?
  }

  private struct State {
    var stamps: [Stamp] = []
    var bytes: Int = 0
    /// The time after which the next insertion empties the cache.
    var expiry: ContinuousClock.Instant = .now + VerdictCache.age
    var verdicts: [CommitID: (verdict: SignatureVerdict, time: ContinuousClock.Instant)] = [:]
  }

  private static let age = Duration.seconds(60)
  /// Limit of the cache's estimated size. When it is reached, the cache is emptied.
  private static let byteLimit: Int = 32 << 20
  /// Estimated size of an entry, without the text of its verdict.
  private static let entryBytes: Int = 192

  private let state = Mutex(State())

  func verdict(of commit: CommitID, by signers: TrustedSigners) -> SignatureVerdict? {
    let stamps = VerdictCache.stamps(signers)
    return state.withLock { state in
      if state.stamps != stamps { state = State(stamps: stamps) }
      guard let known = state.verdicts[commit], known.time + VerdictCache.age > .now else {
        return nil
      }
      return known.verdict
    }
  }

  func remember(_ verdict: SignatureVerdict, of commit: CommitID, by stamps: [Stamp]) {
    state.withLock { state in
      if state.stamps != stamps || state.bytes >= VerdictCache.byteLimit || state.expiry < .now {
        state = State(stamps: stamps)
      }
      state.bytes += VerdictCache.entryBytes + "\(verdict)".utf8.count
      state.verdicts[commit] = (verdict, .now)
    }
  }

  static func stamps(_ signers: TrustedSigners) -> [Stamp] {
    [signers.sshFile, signers.openPGPFile].map { path in
      guard let path, let found = try? FileManager.default.attributesOfItem(atPath: path) else {
        return Stamp()
      }
      return Stamp(
        size: found[.size] as? Int, changed: found[.modificationDate] as? Date,
        number: found[.systemFileNumber] as? Int)
    }
  }
}
