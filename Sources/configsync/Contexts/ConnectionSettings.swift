import Foundation
import HostSystem
import OpenID

/// The connection settings that flags or environment variables give. An unset field is nil.
struct ConnectionSettings: Decodable, Sendable {
  var context: String?
  var endpoints: String?
  var user: String?
  var password: String?
  var tokenFile: String?
  /// It has no flag, which other users could read in the process list.
  var token: String?
  var cacert: String?
  var cert: String?
  var key: String?
  var skipsVerification: Bool = false

  static func fromEnvironment() -> ConnectionSettings {
    ConnectionSettings(
      context: environment("CONTEXT"), endpoints: environment("ENDPOINTS"),
      user: environment("USER"), password: environment("PASSWORD"),
      tokenFile: environment("TOKEN_FILE"), token: environment("TOKEN"),
      cacert: environment("CACERT"),
      cert: environment("CERT"), key: environment("KEY"))
  }

  func overriding(_ other: ConnectionSettings) -> ConnectionSettings {
    ConnectionSettings(
      context: context ?? other.context, endpoints: endpoints ?? other.endpoints,
      user: user ?? other.user, password: password ?? other.password,
      tokenFile: tokenFile ?? other.tokenFile, token: token ?? other.token,
      cacert: cacert ?? other.cacert,
      cert: cert ?? other.cert, key: key ?? other.key,
      skipsVerification: skipsVerification || other.skipsVerification)
  }
}

/// The settings with which a command connects: flags, then environment variables, then a context.
struct ResolvedConnection: Sendable {
  /// The context to use if neither `--context` nor `CONFIGSYNC_CONTEXT` names one.
  enum DefaultContext: Decodable, Sendable { case current, disabled }

  static let defaultEndpoint: String = "http://127.0.0.1:2379"

  private(set) var settings: ConnectionSettings
  private(set) var passwordFile: String = ""
  /// The name of the context that applies; nil if none does.
  private(set) var contextName: String?
  /// The other contexts of its group. Endpoints mean one cluster, and so leave this empty.
  private(set) var otherContexts: [String] = []
  /// True if `--context` or `CONFIGSYNC_CONTEXT` has chosen the context.
  private(set) var isContextNamed: Bool = false
  /// True if only the current context has chosen the cluster.
  private(set) var isImplicit: Bool = false
  /// True if endpoints were given that a command without them might not reach.
  private(set) var overridesDefault: Bool = false
  private(set) var warnings: [String] = []
  /// The reason why the command must not connect. There are no endpoints then.
  private(set) var problem: String?

  var endpoints: String {
    problem == nil ? settings.endpoints ?? ResolvedConnection.defaultEndpoint : ""
  }

  /// - Parameter load: returns the contexts file, or nil if there is no place for one.
  init(
    flags: ConnectionSettings, variables: ConnectionSettings, defaultContext: DefaultContext,
    load: () throws(FileProblem) -> ContextFile?
  ) {
    settings = flags.overriding(variables)
    overridesDefault = flags.endpoints != nil
    let named: String? = settings.context?.isEmpty == false ? settings.context : nil
    guard named != nil || defaultContext == .current else { return }
    do throws(FileProblem) {
      guard let file: ContextFile = try load() else {
        if named != nil { problem = ContextFile.noHomeMessage }
        return
      }
      guard let name: String = named ?? file.current else { return }
      let found: (context: ClusterContext, warnings: [String]) = try file.context(named: name)
      // An environment variable may have been set for only this command.
      overridesDefault = settings.endpoints != nil
      if covers(found.context) {
        warnings = found.warnings
        otherContexts = settings.endpoints == nil ? file.otherClusters(inGroupOf: name) : []
        isContextNamed = named != nil
        isImplicit = named == nil && settings.endpoints == nil
        apply(found.context, named: name)
      } else if flags.context == name, flags.endpoints == nil {
        // Either choice could send a write to a cluster that the user did not intend.
        problem =
          "--context '\(name)' conflicts with CONFIGSYNC_ENDPOINTS, which names other endpoints. "
          + "Unset it, or omit --context"
      } else if named != nil {
        warnings = ["ignoring context '\(name)' and its credentials: it has different endpoints"]
      }
    } catch {
      // A script that names its endpoints must not break because of a person's contexts.
      if named == nil, settings.endpoints != nil {
        warnings = ["ignoring contexts: \(error)"]
      } else {
        problem = error.description
      }
    }
  }

  /// Returns true unless a flag or environment variable names an endpoint outside the context.
  private func covers(_ context: ClusterContext) -> Bool {
    guard let given: String = settings.endpoints else { return true }
    func normalized(_ urls: [String]) -> [String] {
      StoredLogin.Connection(endpoints: urls, certificateFile: nil, skipsVerification: false)
        .endpoints
    }
    return normalized(given.commaSeparated).allSatisfy(normalized(context.endpoints).contains)
  }

  private mutating func apply(_ context: ClusterContext, named name: String) {
    contextName = name
    settings.endpoints = settings.endpoints ?? context.endpoints.joined(separator: ",")
    if settings.cacert == nil {
      settings.cacert = context.caFile
      settings.skipsVerification = settings.skipsVerification || context.insecureSkipTlsVerify
    }
    // A certificate and its key are overridden together, and so are a user and a token.
    if settings.cert == nil {
      settings.cert = context.certFile
      settings.key = settings.key ?? context.keyFile
    }
    if settings.user == nil, settings.tokenFile == nil {
      settings.user = context.user
      settings.tokenFile = context.tokenFile
    }
    if settings.user == context.user { passwordFile = context.passwordFile }
  }
}
