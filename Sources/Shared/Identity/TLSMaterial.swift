import Foundation
import NIOSSL
import SwiftASN1
import X509

/// The content of the files that `TLSSettings` name, checked and ready for connections.
struct TLSMaterial: Sendable {
  /// The bytes of each file, by path, to notice changes.
  let files: [String: [UInt8]]
  /// The own certificate; nil if none is named.
  let certificate: Certificate?
  let revoked: RevocationList
  /// Accepts connections; nil without an own certificate.
  let server: NIOSSLContext?
  let client: NIOSSLContext

  /// Reads the files.
  ///
  /// - Throws: `TLSSettingsError` that names the file.
  init(_ settings: TLSSettings) throws {
    files = try TLSMaterial.read(settings)
    let files = files
    func content(_ path: String) -> [UInt8] { files[path] ?? [] }
    guard settings.certificateFile.isEmpty == settings.keyFile.isEmpty else {
      throw TLSSettingsError(
        "a certificate needs its key, and a key its certificate: name both files")
    }
    let roots: NIOSSLTrustRoots =
      settings.authorityFile.isEmpty
      ? .default
      : .certificates(
        try TLSMaterial.chain(content(settings.authorityFile), settings.authorityFile))
    revoked =
      settings.revocationFile.isEmpty
      ? RevocationList()
      : try TLSMaterial.naming(settings.revocationFile) {
        try RevocationList(content(settings.revocationFile))
      }
    let suites = try TLSMaterial.suites(settings.cipherSuites)
    var client = TLSConfiguration.makeClientConfiguration()
    client.certificateVerification = settings.skipsVerification ? .none : .fullVerification
    (client.trustRoots, client.applicationProtocols) = (
      roots, settings.applicationProtocols ?? ["h2"]
    )
    if settings.authorityFile.isEmpty, !settings.systemRootsFile.isEmpty,
      let extra = try? NIOSSLCertificate.fromPEMFile(settings.systemRootsFile)
    {
      client.additionalTrustRoots = [.certificates(extra)]
    }
    client.apply(settings, suites)
    guard !settings.certificateFile.isEmpty else {
      (certificate, server) = (nil, nil)
      self.client = try TLSMaterial.context(client, settings)
      return
    }
    let chain = try TLSMaterial.chain(content(settings.certificateFile), settings.certificateFile)
    certificate = try TLSMaterial.naming(settings.certificateFile) {
      try Certificate(derEncoded: try chain[0].toDERBytes())
    }
    let key = try TLSMaterial.naming(settings.keyFile) {
      try NIOSSLPrivateKey(bytes: content(settings.keyFile), format: .pem)
    }
    var server = TLSConfiguration.makeServerConfiguration(
      certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
    server.certificateVerification = settings.requiresCertificate ? .noHostnameVerification : .none
    if settings.invitesCertificate { server.certificateVerification = .optionalVerification }
    // The first that both sides know is chosen. Clients of gRPC know HTTP/2 alone, while browsers and
    // curl know both, and the gateway answers HTTP/1.1.
    (server.trustRoots, server.applicationProtocols) = (
      roots, settings.applicationProtocols ?? ["http/1.1", "h2"]
    )
    server.apply(settings, suites)
    client.certificateChain = chain.map { .certificate($0) }
    client.privateKey = .privateKey(key)
    self.server = try TLSMaterial.context(server, settings)
    self.client = try TLSMaterial.context(client, settings)
  }

  /// Returns the bytes of all files that the settings name.
  static func read(_ settings: TLSSettings) throws -> [String: [UInt8]] {
    let paths = [
      settings.certificateFile, settings.keyFile, settings.authorityFile, settings.revocationFile,
    ]
    var files: [String: [UInt8]] = [:]
    for path in paths where !path.isEmpty {
      do {
        let bytes = Array(try Data(contentsOf: URL(fileURLWithPath: path)))
        // Editors of Windows put a byte order mark before the text.
        files[path] = bytes.starts(with: [0xef, 0xbb, 0xbf]) ? Array(bytes.dropFirst(3)) : bytes
      } catch {
        throw TLSSettingsError("'\(path)' can't be read")
      }
    }
    return files
  }

  private static func chain(_ bytes: [UInt8], _ path: String) throws -> [NIOSSLCertificate] {
    let found = try naming(path) { try NIOSSLCertificate.fromPEMBytes(bytes) }
    guard !found.isEmpty else { throw TLSSettingsError("'\(path)' holds no certificate in PEM") }
    return found
  }

  private static func naming<Value>(_ path: String, _ body: () throws -> Value) throws -> Value {
    do {
      return try body()
    } catch let error as TLSSettingsError {
      throw TLSSettingsError("'\(path)': \(error)")
    } catch {
      throw TLSSettingsError("'\(path)' is damaged, or of another form than PEM")
    }
  }

  private static func context(
    _ configuration: TLSConfiguration, _ settings: TLSSettings
  ) throws -> NIOSSLContext {
    do {
      return try NIOSSLContext(configuration: configuration)
    } catch {
      throw TLSSettingsError(
        settings.certificateFile.isEmpty
          ? "the settings of TLS can't be used: \(error)"
          : "the key in '\(settings.keyFile)' does not belong to the certificate in "
            + "'\(settings.certificateFile)'")
    }
  }

  /// Returns the suites by Go's names. Suites of TLS 1.3 can't be chosen, as in Go.
  private static func suites(_ names: [String]) throws -> [NIOTLSCipher] {
    try names.map { name in
      guard let suite = known[name] else {
        throw TLSSettingsError(
          "there is no cipher suite '\(name)'. These can be chosen: "
            + known.keys.sorted().joined(separator: ", "))
      }
      return suite
    }
  }

  private static let known: [String: NIOTLSCipher] = [
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256": .TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384": .TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256":
      .TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256": .TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384": .TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256": .TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
  ]
}

extension TLSConfiguration {
  fileprivate mutating func apply(_ settings: TLSSettings, _ suites: [NIOTLSCipher]) {
    minimumTLSVersion = settings.minimumVersion == .tls12 ? .tlsv12 : .tlsv13
    if !suites.isEmpty { cipherSuiteValues = suites }
  }
}
