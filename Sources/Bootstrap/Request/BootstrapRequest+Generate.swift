import Checkout
import Daemon
import Foundation
import Identity
import Sealing

extension BootstrapRequest {
  /// The result of a run.
  package struct Outcome: Sendable {
    package let name: String
    package let endpoints: [String]
    package let group: String?
    package let isNew: Bool
    /// The commands that put the new files to use.
    package let nextSteps: [String]

    init(of state: BootstrapState, isNew: Bool = false, nextSteps: [String] = []) {
      name = state.name
      endpoints = state.adminEndpoints
      group = state.contextGroup
      self.isNew = isNew
      self.nextSteps = nextSteps
    }
  }

  /// Writes the keys, settings and install scripts to a directory.
  package func generate(in root: String, terminal: BootstrapTerminal) throws -> Outcome {
    let credentials = try BootstrapCredentials(credentials)
    let issuers: BootstrapIssuers? = try oidcConfig.map(BootstrapIssuers.init)
    let sealingKeys: [PrivateSealingKey] = try SecretSettings.keys(in: secretKeyFiles)
    let existing: BootstrapDirectory? =
      BootstrapDirectory.exists(at: root) ? try .create(root, terminal: terminal) : nil
    guard snapshot == nil || existing != nil else {
      throw OperationError(
        .unknown, "'\(root)' has no cluster: a restore needs the directory with the cluster's keys")
    }
    var state: BootstrapState = try existing?.loadState() ?? newState(in: root)
    let previous: BootstrapState = state
    try update(&state)
    if let snapshot { try existing?.beginRestore(of: snapshot, in: &state, request: self) }
    try credentials.apply(to: &state)
    let readsClone: Bool =
      state.phase == .generating || repo != nil || clone != nil || path != nil
      || source != nil || only != nil || sealTo != nil || !sealingKeys.isEmpty
    let folder: SealingFolder? = readsClone ? try openClone(for: &state, outside: root) : nil
    let target: BootstrapDirectory = try existing ?? .create(root, terminal: terminal)
    try target.checkKeys(of: state)
    if state.phase == .generating { try target.save(state) }
    if let folder {
      try target.connectSealingKeys(
        to: folder, keyFile: state.sealTo ?? KeyFile.publicName, adding: sealingKeys)
    }
    try target.createSecrets(of: state)
    try issuers?.write(to: target, updating: &state)
    if rotatesCA, state.phase != .generating {
      // Invalid settings must fail before a step is taken, or repeating the command would skip its installation.
      try target.publish(&state)
      try target.advanceRotation(of: &state, now: Date())
    }
    try maintainCertificates(of: state, in: target)
    try credentials.write(to: target, replacing: previous, with: state)
    if state.phase == .generating { state.phase = .generated }
    if snapshot != nil {
      try target.removeRestoreScripts(of: state)
      try target.setClusterToken(in: &state)
    }
    try target.publish(&state)
    if let snapshot { try target.writeRestoreScripts(with: snapshot, of: state) }
    let scripts: String = snapshot == nil ? "install" : "restore"
    terminal.say("wrote the \(scripts) scripts to \(root)/\(scripts)")
    if state.hosts.count == 1 { terminal.warn("a single host can't tolerate any failure") }
    state.notes(after: previous, root: root).forEach(terminal.say)
    if issuers?.servesPeople == true { terminal.say(state.signInAdvice(root: root)) }
    return Outcome(
      of: state, isNew: previous.phase == .generating,
      nextSteps: snapshot == nil
        ? state.nextSteps(after: previous, root: root)
          + state.issuerSteps(after: previous)
        : state.restoreSteps(after: previous, root: root))
  }

  private func maintainCertificates(of state: BootstrapState, in target: BootstrapDirectory) throws
  {
    let now = Date()
    let (expiry, renewed): (Date, Bool) = try target.maintainCertificates(
      of: state, renewalMargin: renew ? .infinity : nil, now: now)
    if renewed {
      target.terminal.say("renewed the certificates of the hosts and the administrator")
    }
    for file in renew ? try target.renewClientCertificates(of: state, days: days, now: now) : [] {
      target.terminal.say("renewed \(target.path(file)): copy it to where it is used")
    }
    let client = try target.clientCertificates(of: state, now: now).first {
      $0.certificate.expiry < expiry
    }
    let first: Date = client?.certificate.expiry ?? expiry
    target.terminal.say(
      "the first certificate \(first < now ? "expired" : "expires") on "
        + first.formatted(.iso8601.year().month().day()) + (client.map { " (\($0.file))" } ?? ""))
  }
}
