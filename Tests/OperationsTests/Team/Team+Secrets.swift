import Checkout
import Compiler
import Daemon
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

/// Marked secrets, and the search for them in all output.
extension Team {
  static let marker: String = "marked-secret"
  static let secrets = SecretAccess { all, _ in
    all.map { _ in .success(OpenedSecret(Plaintext(marker.utf8))) }
  }

  /// A password and its copies are live in plaintext, and it is then sealed and finally removed.
  func sealLater(number: Int) async throws {
    try await settle()
    let file: String = "vault\(number)"
    try edit(file) { _ in
      "password: \(Self.marker)\nurl: db://${./password}\nold: x-${./password}\n"
    }
    try commit("Add a password")
    try await settle()
    let sealed = SealedValue(
      .string, SecretBinding(.source, repository: Self.name),
      [.init(keyID: 1, wrappedKey: Array(repeating: 0, count: 80))]
    ) { _ in Array(repeating: 0, count: 48) }
    for text in ["password: !sealed \(sealed.text)\nurl: db://${./password}\n", ""] {
      try edit(file) { _ in text }
      try commit("Hide the password" + Self.trailer)
      try await requireHidden()
      try #require(values()["/\(file)/url"] == (text.isEmpty ? nil : Plaintext.redacted))
      let source = try await StoredSource(status: status(), records: records)
      let rollback = try await EmergencyRollback(
        for: RollbackRequest(.undoLatest), of: source,
        reading: { [store] in store.items(under: $0, at: $1) })
      try requireNoMarker(in: try #require(rollback.preview.changes).flatMap { [$0.old, $0.new] })
    }
  }

  /// A token is typed into a SOPS file and copied by a reference, and that commit is then repaired.
  func exposeInSOPS() async throws {
    try await settle()
    let cipher: String = "ENC[AES256_GCM,data:Zm9v,iv:YmFy,tag:YmF6,type:str]"
    try edit("sops") { _ in
      "a: \(cipher)\ntoken: \(Self.marker)\nsops: {age: [{recipient: age1qqqq, enc: a}], lastmodified: '2026-01-01T00:00:00Z', mac: '\(cipher)'}\n"
    }
    try edit("header") { _ in "auth: Bearer ${/sops/token}\n" }
    try commit("Add a token")
    try await requireHidden()
    try #require(
      await status().openRefusals.first?.record.findings.map(\.code) == ["secret.plaintext"])
    for file in ["sops", "header"] { try edit(file) { _ in "" } }
    try commit("Remove the token")
    try await requireHidden()
  }

  /// Plans and applies the latest commit, and searches everything that describes it.
  private func requireHidden() async throws {
    guard checksItself else {
      try await reconcile()
      return
    }
    let sides: [Compilation] = try ["HEAD^", "HEAD"].map {
      try compileValues(repository().tree(of: repository().resolve($0)))
    }
    let diff = try KeySpaceDiff(from: #require(sides[0].keySpace), to: #require(sides[1].keySpace))
    var shown: [VisibleValue?] = diff.visible(
      given: (sides[0].diagnostics, sides[1].diagnostics), declassified: Declassification(in: diff)
    ).flatMap { [$0.old?.value, $0.new?.value] }
    shown += try await SourceReconciler(
      source: GitConfigSource(repository(), branch: "main"), target: store, clock: clock,
      secrets: Self.secrets
    )
    .plan(ReconcileOptions(name: Self.name)).changes.flatMap { [$0.old, $0.new] }
    let report: ReconcileReport = try await reconcile()
    let stored: [UInt8] = store.items(under: Array(ReservedKeys.prefix.utf8)).flatMap(\.value)
    try #require(
      !stored.contains(Self.marker.utf8) && !"\(report.tipFindings ?? [])".contains(Self.marker))
    let redactor = try await Redactor(
      isSecret: records.lineage(of: [], andHeadsOf: [Self.name]).hasSecret)
    for revision in 1...store.revision {
      shown += store.items(under: Array("/vault".utf8), at: revision).map {
        redactor.redact([($0.key, [.init(stored: $0.value)])])[0][0]
      }
    }
    try requireNoMarker(in: shown)
  }

  private func requireNoMarker(in values: [VisibleValue?]) throws {
    try #require(
      values.map { String(decoding: $0?.bytes ?? [], as: UTF8.self) }.filter {
        $0.contains(Self.marker)
      } == [])
  }
}
