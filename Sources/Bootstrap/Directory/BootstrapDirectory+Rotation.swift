import Foundation
import Identity

/// The last completed step of a CA rotation. Each step must reach all hosts and services before the next.
enum RotationStep: String, Codable, Sendable {
  /// Both CAs are trusted, and the old one has issued the certificates.
  case trusting
  /// Both CAs are trusted, and the new one has issued the certificates.
  case reissued
}

extension BootstrapDirectory {
  private static let nextCA: String = ".next/ca"

  /// Takes the next step of a CA rotation. An interrupted step can be repeated.
  func advanceRotation(of state: inout BootstrapState, now: Date) throws {
    let done: String
    switch state.rotation {
    case nil:
      if !has(Self.nextCA + ".key") {
        try store(
          PrivateAuthority.create(state.name, days: Self.authorityDays, now: now), as: Self.nextCA)
      }
      let next: String = try read(Self.nextCA + ".pem")
      try trust(read("ca.pem").replacing(next, with: "") + next)
      state.rotation = .trusting
      done = "1 of 3: ca.pem has both CAs"
    case .trusting:
      try reissue(for: state, now: now)
      state.rotation = .reissued
      done = "2 of 3: the new CA has issued all certificates"
    case .reissued:
      try write(nextAuthority().ownLists(in: revocationLists), to: CertificateLedger.crlName)
      try trust(read(Self.nextCA + ".pem"))
      state.rotation = nil
      done = "3 of 3: the old CA is no longer trusted"
    }
    try save(state)
    if state.rotation == nil { try FileManager.default.removeItem(atPath: path(".next")) }
    terminal.say(
      "CA rotation, step \(done)\nRun the install scripts, and copy the files of services and people to where they are used."
        + (state.rotation == nil ? "" : " Only then repeat this command."))
  }

  private var revocationLists: [UInt8] {
    Array(FileManager.default.contents(atPath: path(CertificateLedger.crlName)) ?? Data())
  }

  private func nextAuthority() throws -> PrivateAuthority {
    try PrivateAuthority(certificate: read(Self.nextCA + ".pem"), key: read(Self.nextCA + ".key"))
  }

  private func trust(_ authorities: String) throws {
    try write(authorities, to: "ca.pem")
    for parent in ClientCredential.Kind.allCases.map(\.rawValue) {
      // A cluster without services or users has no such directory.
      for name in (try? FileManager.default.contentsOfDirectory(atPath: path(parent))) ?? []
      where has("\(parent)/\(name)/ca.pem") {
        try write(authorities, to: "\(parent)/\(name)/ca.pem")
      }
    }
  }

  /// Gives every key that is in use a certificate of the new CA, which then takes over.
  private func reissue(for state: BootstrapState, now: Date) throws {
    let old: PrivateAuthority = try authority(named: state.name, now: now)
    let next: PrivateAuthority = try nextAuthority()
    let successor = CertificateLedger(in: root, of: next)
    for entry in try ledger(of: state, now: now).entries() where !entry.isRevoked {
      guard let file: String = entry.file else { continue }
      let days: Int = min(Self.authorityDays / 2, entry.certificate.lifetimeDays)
      try replace(
        entry.certificate, in: file,
        with: successor.renew(entry.certificate.pem, issuedBy: old, days: days, now: now))
    }
    if let lists: [UInt8] = try next.revoke([], in: revocationLists, days: nil, now: now).file {
      try write(lists, to: CertificateLedger.crlName)
    }
    // The signing CA comes first, which also starts a new record of revocations on the hosts.
    let certificate: String = try read(Self.nextCA + ".pem")
    try trust(certificate + read("ca.pem").replacing(certificate, with: ""))
    try write(read(Self.nextCA + ".key"), to: "ca.key")
  }
}
