import Foundation
import HostSystem
import Identity
import Logging
import RecordModel
import Records
import Synchronization

extension ClusterOptions {
  /// The file is read once, so that `context use` can't move a running command to another cluster.
  private static let contexts: Result<ContextFile?, FileProblem> = {
    do throws(FileProblem) {
      guard let path: String = ContextFile.standardPath() else { return .success(nil) }
      return .success(try ContextFile.load(at: path))
    } catch {
      return .failure(error)
    }
  }()

  private static let firstUsed: Mutex<ResolvedConnection?> = Mutex(nil)

  /// The line that names the context with which this process has connected; nil without one.
  static var contextNote: String? {
    guard let used: ResolvedConnection = firstUsed.withLock({ $0 }), let name = used.contextName
    else { return nil }
    return "note: this command used context '\(name)' (\(used.endpoints))"
  }

  private static let hasWritten: Atomic<Bool> = .init(false)

  @Sendable static func noteWrite() { hasWritten.store(true, ordering: .relaxed) }

  /// The note for a command that has changed a cluster which its user did not name; otherwise nil.
  static var writeNote: String? {
    hasWritten.load(ordering: .relaxed) && firstUsed.withLock { $0?.isImplicit == true }
      ? contextNote : nil
  }

  /// Makes the commands in a message name a source, and the cluster to which this process has connected.
  static func addressing(_ message: String, source: String? = nil) -> String {
    let used: ResolvedConnection? = firstUsed.withLock { $0 }
    return PrintedCommands(
      source: source, context: used?.contextName,
      endpoints: used?.overridesDefault == true ? used?.endpoints : nil
    ).completing(message)
  }

  /// The cluster, for a question after the command has connected.
  var label: String {
    "the cluster at \(endpoints)"
      + (Self.firstUsed.withLock { $0?.contextName }.map { " (context '\($0)')" } ?? "")
  }

  /// Warns if other commands would go to the current context instead of the cluster at `endpoints`.
  static func warnAboutCurrentContext(besides endpoints: [String], to logger: Logger) {
    // The commands that use the file report its errors.
    guard let file: ContextFile = try? contexts.get(), let name: String = file.current,
      let context: ClusterContext = try? file.context(named: name).context,
      !context.endpoints.contains(where: endpoints.contains)
    else { return }
    logger.warning(
      "the current context is another cluster; pass --endpoints to reach this one",
      metadata: ["context": "\(name)"])
  }

  var connection: ResolvedConnection {
    ResolvedConnection(flags: flags, variables: variables, defaultContext: defaultContext) {
      () throws(FileProblem) in try ClusterOptions.contexts.get()
    }
  }

  /// Checks the context before the command connects, and prints its warnings once.
  func checkContext() throws {
    let connection: ResolvedConnection = connection
    if let problem: String = connection.problem {
      throw CommandFailure(.unknown, printableLine(problem))
    }
    guard !isOtherCluster else { return }
    let isFirst: Bool = ClusterOptions.firstUsed.withLock { used in
      defer { used = used ?? connection }
      return used == nil
    }
    guard isFirst else { return }
    for warning in connection.warnings + [certificateWarning].compactMap(\.self) {
      printError("configsync: warning: \(printableLine(warning))")
    }
  }

  /// Nil unless the client certificate expires soon. One that can't be loaded fails the connection instead.
  private var certificateWarning: String? {
    guard !cert.isEmpty, let end: Date = try? TLSIdentity(tls).reportedExpiry() else { return nil }
    let (expiry, now) = (end.formatted(.iso8601), Int64(Date().timeIntervalSince1970))
    guard CertificateExpiry.isNear(expiry, now: now) else { return nil }
    return
      "your certificate \(cert) \(CertificateExpiry.text(expiry, now: now)); ask an administrator to renew it"
  }
}

extension ClusterOptions {
  /// Returns the other contexts in the group of the cluster with some endpoints.
  static func otherContexts(besides endpoints: [String]) -> [String] {
    // Without a usable file, no group is known.
    guard let file: ContextFile = try? contexts.get(),
      let own: String = file.names.first(where: {
        (try? file.context(named: $0).context.endpoints.contains(where: endpoints.contains)) == true
      })
    else { return [] }
    return file.otherClusters(inGroupOf: own)
  }
}
