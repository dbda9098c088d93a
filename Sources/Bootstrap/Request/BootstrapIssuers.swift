import Checkout
import Compiler
import ConfigModel
import KeyServices
import OpenID
import ServerSettings

/// The file of `--oidc-config`, with the files that it names, as the members get them.
struct BootstrapIssuers {
  static let fileName: String = "issuers.yaml"

  /// The content of each file in `common/`.
  private var files: [(name: String, text: String)] = []
  /// True if people can sign in at one of the issuers.
  let servesPeople: Bool

  /// Reads and checks the files. A `tokenFile` stays a path on the hosts, where something else renews it.
  init(at path: String) throws {
    let issuers: [IssuerSetting]
    do {
      issuers = try IssuerFileReader.read(path)
      try IssuerSetting.check(issuers)
    } catch {
      throw OperationError(.refused, "--oidc-config is invalid: \(error)")
    }
    guard !issuers.isEmpty else { throw OperationError(.refused, "--oidc-config has no issuer") }
    servesPeople = issuers.contains(where: \.signIn)
    var file = try EditableFile(
      Self.fileName, bytes: Array(PrivateFile.read(path).utf8), settings: Settings())
    for (index, issuer) in issuers.enumerated() {
      let named: [(field: String, path: String?, suffix: String)] = [
        ("caFile", issuer.caFile, "ca.pem"), ("jwksFile", issuer.keyFile, "jwks.json"),
        ("clientSecretFile", issuer.clientSecretFile, "client-secret"),
      ]
      for case (let field, let source?, let suffix) in named {
        // The original names could be those of the cluster's own files.
        let name: String = "oidc-\(issuer.name)-\(suffix)"
        files.append((name, try PrivateFile.read(source)))
        file = try file.setting(
          ["issuers", String(index), field],
          toPlain: ConfigValue(.string(name), at: SourceSpan(file: Self.fileName)))
      }
    }
    files.append((Self.fileName, String(decoding: file.bytes, as: UTF8.self)))
  }

  /// Copies the files for the hosts.
  ///
  /// - Returns: true if one of them has changed.
  func write(to directory: BootstrapDirectory) throws -> Bool {
    let changed = files.filter { (try? directory.read("common/" + $0.name)) != $0.text }
    for (name, text) in changed { try directory.write(text, to: "common/" + name) }
    return !changed.isEmpty
  }
}
