import Checkout
import Foundation
import HostSystem
import Identity

extension BootstrapDirectory {
  static let authorityDays: Int = 3650
  private static let day: TimeInterval = 86_400

  /// A certificate that `bootstrap` maintains. `name` is its path without `.pem` and `.key`.
  private typealias Leaf = (name: String, request: PrivateAuthority.Request)

  /// Issues the missing certificates, and renews all of them once one is in its last quarter.
  ///
  /// - Parameter renewalMargin: renews if a certificate expires within this time; nil for the quarter.
  /// - Returns: the earliest expiry, and whether certificates were renewed.
  func maintainCertificates(of state: BootstrapState, renewalMargin: TimeInterval?, now: Date)
    throws -> (expiry: Date, renewed: Bool)
  {
    let authority: PrivateAuthority = try authority(named: state.name, now: now)
    let end: Date = try PeerCertificate(authority.certificate).expiry
    let leaves: [Leaf] = Self.leaves(
      of: state, daysLeft: Int(end.timeIntervalSince(now) / Self.day))
    if end < now + Double(state.validDays(ofHostAt: state.hosts.count)) * Self.day {
      terminal.warn(
        "the CA expires on \(end.formatted(.iso8601)), which shortens the certificates: rotate it with --rotate-ca"
      )
    }
    guard end > now + Self.day || state.rotation != nil else {
      throw OperationError(.refused, "the CA is expiring: rotate it with --rotate-ca")
    }
    let existing: [Leaf] = leaves.filter { has($0.name + ".key") }
    let margin: TimeInterval = renewalMargin ?? Double(state.certificateDays) * Self.day / 4
    let isDue: Bool = try existing.map { try expiry(of: $0, by: authority) }.contains {
      $0.timeIntervalSince(now) < margin && end > now + Self.day
    }
    let ledger = CertificateLedger(in: root, of: authority)
    for (name, request) in leaves {
      if !has(name + ".key") {
        if state.phase != .generating,
          let old = try ledger.validEntries(at: now).first(where: { $0.file == name + ".pem" })
        {
          terminal.warn(
            "issuing a new \(name).key. The deleted one stays valid until you run "
              + "'configsync cert revoke --serial \(old.certificate.serial)'")
        }
        try store(ledger.issue(request, now: now), as: name)
      } else if try isDue || !hasDNSNames(of: request, in: name) {
        let renewed: String = try ledger.renew(
          read(name + ".pem"), hosts: request.hosts, days: request.days, now: now)
        try write(renewed, to: name + ".pem")
      }
    }
    return (try leaves.map { try expiry(of: $0, by: authority) }.min() ?? end, isDue)
  }

  private func hasDNSNames(of request: PrivateAuthority.Request, in name: String) throws -> Bool {
    let wanted: [String] = try request.hosts.filter { try BootstrapHost($0).isName }
    return try Set(TLSIdentity(tls(of: name)).own?.hosts ?? []) == Set(wanted)
  }

  /// Returns the certificates of services and people that aren't revoked, the first to expire first.
  func clientCertificates(of state: BootstrapState, now: Date) throws -> [(
    file: String, certificate: IssuedCertificate
  )] {
    try ledger(of: state, now: now).clientCertificates()
  }

  /// Renews the certificates of services and people, and returns their files.
  ///
  /// - Parameter days: the new validity; nil for each certificate's previous one.
  func renewClientCertificates(of state: BootstrapState, days: Int?, now: Date) throws -> [String] {
    let ledger: CertificateLedger = try ledger(of: state, now: now)
    let limit: Int = try daysLeft(of: state, now: now)
    return try clientCertificates(of: state, now: now).map { file, certificate in
      let renewed: String = try ledger.renew(
        certificate.pem, days: min(limit, days ?? certificate.lifetimeDays), now: now)
      if certificate.expiry < now {
        terminal.warn("\(path(file)) had expired. If its owner should have no access, revoke it")
      }
      try replace(certificate, in: file, with: renewed)
      return file
    }.sorted()
  }

  /// Replaces a certificate in a file that may also hold its key.
  func replace(_ certificate: IssuedCertificate, in file: String, with renewed: String) throws {
    let present: String = try read(file)
    try write(
      present.contains(certificate.pem)
        ? present.replacing(certificate.pem, with: renewed) : renewed, to: file)
  }

  func ledger(of state: BootstrapState, now: Date) throws -> CertificateLedger {
    CertificateLedger(in: root, of: try authority(named: state.name, now: now))
  }

  /// Returns the number of days until the CA expires.
  func daysLeft(of state: BootstrapState, now: Date) throws -> Int {
    let end: Date = try PeerCertificate(authority(named: state.name, now: now).certificate).expiry
    return Int(end.timeIntervalSince(now) / Self.day)
  }

  /// Returns the TLS settings of the certificate at a path without `.pem`.
  func tls(of name: String) -> TLSSettings {
    var settings = TLSSettings()
    settings.certificateFile = path(name + ".pem")
    settings.keyFile = path(name + ".key")
    settings.authorityFile = path("ca.pem")
    return settings
  }

  private static func leaves(of state: BootstrapState, daysLeft: Int) -> [Leaf] {
    func request(
      _ role: PrivateAuthority.Role, _ name: String, hosts: [String] = [], at index: Int
    ) -> PrivateAuthority.Request {
      PrivateAuthority.Request(
        role, name, hosts: hosts, days: min(daysLeft, state.validDays(ofHostAt: index)))
    }
    func names(of host: BootstrapHost) -> [String] {
      let isMember: Bool = state.hosts.contains { $0.address == host.address }
      return [host.address]
        + [state.sharedName?.address].compactMap(\.self).filter { isMember && $0 != host.address }
    }
    var leaves: [Leaf] = [("admin", request(.user, "admin", at: state.hosts.count))]
    for (index, host) in state.hosts.enumerated() {
      let directory: String = "hosts/\(host.address)/"
      leaves += [
        (directory + "member", request(.member, host.name, hosts: names(of: host), at: index)),
        (directory + "reconciler", request(.user, "reconciler", at: index)),
        (directory + "backup", request(.user, "backup", at: index)),
      ]
    }
    for (index, host) in (state.relays ?? []).enumerated() {
      let relay = request(.user, "relay", hosts: names(of: host), at: index % state.hosts.count)
      leaves.append(("relays/\(host.address)/relay", relay))
    }
    return leaves
  }

  func authority(named name: String, now: Date) throws -> PrivateAuthority {
    if !has("ca.key") {
      try store(PrivateAuthority.create(name, days: Self.authorityDays, now: now), as: "ca")
    }
    let authority: PrivateAuthority = try PrivateAuthority(
      certificate: read("ca.pem"), key: read("ca.key"))
    if !has(CertificateLedger.crlName),
      let list: [UInt8] = try authority.revoke([], in: [], days: nil, now: now).file
    {
      try write(list, to: CertificateLedger.crlName)
    }
    return authority
  }

  /// Writes the key last. An interruption then leaves only a certificate that no one can use, and
  /// that the next run can safely replace.
  func store(_ issued: PrivateAuthority.Issued, as name: String) throws {
    try write(issued.certificate, to: name + ".pem")
    try StagedFile(Array(issued.key.utf8), creating: path(name + ".key")).commit()
  }

  /// - Throws: `OperationError` if the certificate is missing, revoked, or for another key or name.
  private func expiry(of leaf: Leaf, by authority: PrivateAuthority) throws -> Date {
    let settings: TLSSettings = tls(of: leaf.name)
    let list: Data = FileManager.default.contents(atPath: path(CertificateLedger.crlName)) ?? Data()
    func unusable(_ reason: String) -> OperationError {
      OperationError(
        .refused,
        "can't use '\(settings.certificateFile)': \(reason). To issue a new key and certificate, "
          + "delete '\(settings.keyFile)' and run this command again")
    }
    let own: PeerCertificate?
    let serial: CertificateSerial
    do {
      own = try TLSIdentity(settings).own
      serial = try authority.serial(ofCertificate: Array(read(leaf.name + ".pem").utf8))
    } catch {
      throw unusable("\(error)")
    }
    guard try !authority.hasRevoked(serial, in: Array(list)) else {
      throw unusable("it is revoked")
    }
    guard let own, MemberName(own, role: leaf.request.role)?.name == leaf.request.name else {
      throw unusable("it is not for '\(leaf.request.name)'")
    }
    return own.expiry
  }
}
