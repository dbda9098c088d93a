import Foundation
import NIOCore
import Synchronization

/// The connections whose other side has a verified chain. They are closed when it stops being valid.
final class OpenConnections: Sendable {
  /// The result of a verification, with what is needed to repeat it.
  struct Verified: Sendable {
    let presented: [ParsedCertificate]
    let role: CertificateRole
    let chain: [ParsedCertificate]
    /// The `TLSMaterial.trustVersion` that was used.
    let trustVersion: Int

    init(
      _ presented: [ParsedCertificate], as role: CertificateRole, with material: TLSMaterial,
      at now: Date
    ) throws(CertificateRefusal) {
      self.chain = try material.verify(presented, as: role, at: now)
      self.presented = presented
      self.role = role
      self.trustVersion = material.trustVersion
    }
  }

  private struct Entry: Sendable {
    let channel: any Channel
    let address: SocketAddress?
    var verified: Verified
  }

  private struct Question: Hashable {
    let role: CertificateRole
    let presented: [[UInt8]]
  }

  private let open: Mutex<[ObjectIdentifier: Entry]> = Mutex([:])

  func add(_ channel: any Channel, verified: Verified) {
    let entry: Entry = Entry(channel: channel, address: channel.remoteAddress, verified: verified)
    open.withLock { $0[ObjectIdentifier(channel)] = entry }
    channel.closeFuture.whenComplete { [self] _ in
      open.withLock { $0[ObjectIdentifier(channel)] = nil }
    }
  }

  /// Verifies the chains that have expired or predate the trust files, and closes the connections of
  /// invalid ones.
  ///
  /// - Complexity: O(*n*) in the connections, with one verification for each distinct chain.
  func closeInvalid(with material: TLSMaterial, at now: Date, log: RefusalLog) {
    let due: [Entry] = open.withLock { open in
      open.values.filter { entry in
        entry.verified.trustVersion != material.trustVersion
          || entry.verified.chain.contains { $0.notAfter < now }
      }
    }
    var answers: [Question: Result<Verified, any Error>] = [:]
    for entry in due {
      let (presented, role) = (entry.verified.presented, entry.verified.role)
      let question: Question = Question(role: role, presented: presented.map(\.der))
      let answer: Result<Verified, any Error> =
        answers[question] ?? Result { try Verified(presented, as: role, with: material, at: now) }
      answers[question] = answer
      switch answer {
      case .success(let verified):
        open.withLock { $0[ObjectIdentifier(entry.channel)]?.verified = verified }
      case .failure(let error):
        log.record(.closed, reason: "\(error)", from: entry.address, certificate: presented.first)
        entry.channel.close(promise: nil)
      }
    }
  }
}
