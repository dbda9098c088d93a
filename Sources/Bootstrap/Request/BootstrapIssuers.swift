import Checkout
import Compiler
import ConfigModel
import Crypto
import Foundation
import KeyServices
import OpenID
import ServerSettings

/// The file of `--oidc-config`, with the files that it names, as the members get them.
struct BootstrapIssuers {
  static let fileName: String = "issuers.yaml"

  /// The content of each file in `common/`, by name.
  private var files: [String: String] = [:]
  /// True if people can sign in at one of the issuers.
  private(set) var servesPeople: Bool = false

  /// Reads and checks the files. A `tokenFile` stays a path on the hosts, where something else renews it.
  ///
  /// - Parameter path: empty for no issuers.
  init(at path: String) throws {
    guard !path.isEmpty else { return }
    var file = try EditableFile(
      Self.fileName, bytes: Array(PrivateFile.read(path).utf8), settings: Settings())
    try Self.checkTokenFiles(in: file)
    let issuers: [IssuerSetting]
    do {
      issuers = try IssuerFileReader.read(path)
      try IssuerSetting.check(issuers)
    } catch {
      throw OperationError(.refused, "--oidc-config is invalid: \(error)")
    }
    guard !issuers.isEmpty else { throw OperationError(.refused, "--oidc-config has no issuer") }
    servesPeople = issuers.contains(where: \.signIn)
    for (index, issuer) in issuers.enumerated() {
      let named: [(field: String, path: String?, suffix: String)] = [
        ("caFile", issuer.caFile, "ca.pem"), ("jwksFile", issuer.keyFile, "jwks.json"),
        ("clientSecretFile", issuer.clientSecretFile, "client-secret"),
      ]
      for case (let field, let source?, let suffix) in named {
        // The original names could be those of the cluster's own files.
        let name: String = "oidc-\(issuer.name)-\(suffix)"
        files[name] = try PrivateFile.read(source)
        file = try file.setting(
          ["issuers", String(index), field],
          toPlain: ConfigValue(.string(name), at: SourceSpan(file: Self.fileName)))
      }
    }
    files[Self.fileName] = String(decoding: file.bytes, as: UTF8.self)
  }

  /// Replaces the files of an earlier run.
  ///
  /// - Throws: `OperationError`, before it changes anything, if that would lose an edit.
  func write(to directory: BootstrapDirectory, updating state: inout BootstrapState) throws {
    let earlier: [String: String] = state.issuerFiles ?? [:]
    let hashes: [String: String] = files.mapValues(Self.hash)
    let names: [String] = Set(earlier.keys).union(files.keys).sorted()
    for name in names where directory.has("common/" + name) {
      let present: String = Self.hash(try directory.read("common/" + name))
      guard present != earlier[name], present != hashes[name] else { continue }
      throw OperationError(
        .refused,
        "\(directory.path("common/" + name)) was edited, and --oidc-config would replace it. Move the edits to the file that you pass and delete this copy, or omit the flag"
      )
    }
    for name in names {
      if let text: String = files[name] {
        try directory.write(text, to: "common/" + name)
      } else if directory.has("common/" + name) {
        try directory.remove("common/" + name)
      }
    }
    state.issuerFiles = files.isEmpty ? nil : hashes
    guard state.hasIssuers else { return }
    // Tokens get their roles from access.yaml, which may not exist yet.
    state.reconcilerIsRoot = true
  }

  /// The members read a `tokenFile`, so it need not exist on this machine.
  private static func checkTokenFiles(in file: EditableFile) throws {
    guard case .sequence(let issuers)? = file.root["issuers"]?.content else { return }
    for issuer in issuers {
      guard case .string(let path)? = issuer["tokenFile"]?.content,
        !path.hasPrefix("/") || issuer["url"] == nil
      else { continue }
      throw OperationError(
        .refused,
        "--oidc-config: tokenFile is not copied, so it must be an absolute path on the hosts, and its issuer needs a 'url'"
      )
    }
  }

  private static func hash(_ text: String) -> String {
    Data(SHA256.hash(data: Array(text.utf8))).base64EncodedString()
  }
}
