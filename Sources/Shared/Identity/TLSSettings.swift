/// The files and rules of one side's TLS.
public struct TLSSettings: Hashable, Sendable {
  public enum Version: String, Hashable, Sendable, CaseIterable {
    case tls12 = "TLS1.2"
    case tls13 = "TLS1.3"
  }

  /// A PEM file with the own certificate, and those of the authorities between it and a trusted one.
  public var certificateFile = ""
  public var keyFile = ""
  /// A PEM file with the trusted authorities; empty for the system's.
  public var authorityFile = ""
  /// A file with the certificates that the authorities have revoked, in PEM or DER; empty for none.
  public var revocationFile = ""
  /// Refuses a connection without a certificate of a trusted authority.
  public var requiresCertificate = false
  /// Lets a client show a certificate of `authorityFile`, or none.
  package var invitesCertificate = false
  /// Names, one of which the other side's certificate must have as its CN; empty for any.
  public var allowedCommonNames: [String] = []
  /// Host names, one of which the other side's certificate must have; empty for any.
  public var allowedHosts: [String] = []
  public var minimumVersion = Version.tls12
  /// Names of the cipher suites for TLS 1.2, as Go and etcd write them; empty for the safe ones.
  public var cipherSuites: [String] = []
  /// Accepts any certificate of a server. The connection is then open to whoever can redirect it.
  public var skipsVerification = false

  /// The protocols that this side offers by ALPN, preferred first; nil for the default.
  package var applicationProtocols: [String]?
  /// A PEM file with CAs that are trusted beside the system's if `authorityFile` is empty: the value
  /// of `SSL_CERT_FILE`. As in Go and OpenSSL, a missing file is ignored.
  package var systemRootsFile: String = SystemRoots.environmentFile

  public init() {}

  /// True if the settings list who may connect.
  public var listsNames: Bool { !allowedCommonNames.isEmpty || !allowedHosts.isEmpty }

  /// The same settings, without a check of who answers.
  public var trustingAnyone: TLSSettings {
    var settings = self
    settings.skipsVerification = true
    return settings
  }

  /// The names in `cipherSuites` that are accepted but never negotiated, because they are insecure.
  package var ignoredCipherSuites: [String] {
    cipherSuites.filter(CipherSuites.unavailable.contains)
  }

  /// True if no file is named.
  public var isEmpty: Bool {
    [certificateFile, keyFile, authorityFile, revocationFile].allSatisfy(\.isEmpty)
  }
}

/// A reason why the files or settings of TLS can't be used.
public struct TLSSettingsError: Error, Hashable, CustomStringConvertible {
  public var description: String
  init(_ description: String) { self.description = description }
}
