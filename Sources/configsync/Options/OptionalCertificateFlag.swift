import ArgumentParser

/// Flag `--client-cert-optional` of members and relays.
struct OptionalCertificateFlag: ParsableArguments {
  @Flag(
    help:
      "Also accept clients without a certificate, if they have an OIDC issuer's token with a role. Or set CONFIGSYNC_CLIENT_CERT_OPTIONAL=true."
  )
  private var clientCertOptional: Bool = false
  /// `bootstrap` sets the variable, because operators edit `CONFIGSYNC_FLAGS`.
  private var isSetByVariable: Bool = environmentSwitch("CLIENT_CERT_OPTIONAL")

  var isSet: Bool { clientCertOptional || isSetByVariable }

  func validate(trustedCAFile: String) throws {
    guard isSet, trustedCAFile.isEmpty else { return }
    throw ValidationError("--client-cert-optional needs --trusted-ca-file")
  }
}
