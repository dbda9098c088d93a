import Foundation
import HostSystem
import KeyServices
import Logging
import OpenID
import Synchronization

/// The owner of one issuer's keys. It reads the JWKS file, and fetches keys from the issuer.
final class IssuerKeys: Sendable {
  struct Figures: Hashable {
    var keys: Int
    var isRefused: Bool
    var isFailing: Bool
  }

  /// A request that waits for a fetch. It gets an element when the keys change, and its stream ends
  /// after a fetch that began later than the request.
  private typealias Waiter = AsyncStream<Void>.Continuation

  let setting: IssuerSetting
  private let client: IssuerClient
  private let directory: String
  private let limits: IssuerKeyLimits
  private let logger: Logger
  private let state: Mutex<IssuerKeyState>
  private let waiters: Mutex<[UUID: Waiter]> = Mutex([:])
  private let wakeups: (stream: AsyncStream<Void>, continuation: Waiter) = AsyncStream.makeStream(
    bufferingPolicy: .bufferingNewest(1))

  /// - Throws: `OpenIDError` if the JWKS file has no usable key.
  init(
    _ setting: IssuerSetting, client: IssuerClient, directory: String,
    limits: IssuerKeyLimits = IssuerKeyLimits(), logger: Logger
  ) async throws {
    var logger: Logger = logger
    logger[metadataKey: "issuer"] = "\(setting.name)"
    self.setting = setting
    self.client = client
    self.directory = directory
    self.limits = limits
    self.logger = logger
    self.state = Mutex(IssuerKeyState(setting, limits: limits))
    do {
      let keys: IssuerKeySet? = try await loadFile()
      if keys?.count == 0 { throw OpenIDError("the JWKS file has no keys") }
    } catch {
      throw OpenIDError("OIDC issuer '\(setting.name)': \(error)")
    }
    await restore()
  }

  var figures: Figures {
    state.withLock { state in
      let isEmpty: Bool = state.keys.count == 0 && (state.file ?? state.fetched) != nil
      return Figures(
        keys: state.keys.count,
        isRefused: state.fileProblem != nil || state.isFetchedSetCorrupt || isEmpty,
        isFailing: state.isFollowing && state.fetchProblem != nil)
    }
  }

  var waitingRequests: Int { waiters.withLock { $0.count } }

  /// Keeps the keys current until the task is cancelled.
  func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await self.keepPolling() }
      for await _ in wakeups.stream {
        guard await refresh(at: .now) else { continue }
        // A cancellation ends the loop, too.
        try? await Task.sleep(for: limits.spacing)
      }
    }
  }

  /// Checks a token's signature. If its key is unknown, waits for a fetch first.
  func verify(_ token: SignedToken) async throws(TokenRefusal) {
    let known: IssuerKeyState = state.withLock { $0 }
    var verdict: IssuerKeySet.Verdict = known.keys.verify(token)
    if verdict != .valid, known.shouldFetch(for: token, verdict, at: .now) {
      verdict = await verifyAfterFetch(token)
      if verdict != .valid { state.withLock { $0.noteMiss(of: token, at: .now) } }
    }
    let key: String = token.keyID.map { "key \(TokenRefusal.quoted($0))" } ?? "key"
    switch verdict {
    case .valid: return
    case .wrongSignature:
      throw TokenRefusal(.signature, "the token's signature does not match the issuer's \(key)")
    case .unknownKey:
      let (ids, problem): ([String], String?) = state.withLock { ($0.keys.ids, $0.fetchProblem) }
      var refusal = TokenRefusal(
        .unknownKey,
        "the token is signed with an unknown \(key)"
          + (problem == nil ? "" : ", and the member can't fetch the issuer's keys"),
        note: problem ?? "known keys: \(TokenRefusal.quoted(ids))")
      refusal.isUnchecked = problem != nil || state.withLock { $0.file ?? $0.fetched } == nil
      throw refusal
    }
  }

  /// Reads the JWKS file. If it is corrupt, the previous keys stay in use.
  func pollFile() async {
    do {
      if let keys: IssuerKeySet = try await loadFile() { report(keys, from: "file") }
      state.withLock { $0.fileProblem = nil }
    } catch {
      let problem: String = "\(error)"
      guard state.withLock({ exchange(&$0.fileProblem, with: problem) }) != problem else { return }
      logger.error(
        "the new JWKS file is invalid; keeping the previous keys", metadata: ["error": "\(problem)"]
      )
    }
  }

  /// Fetches the keys if a request waits for them or a refresh is due.
  ///
  /// - Returns: true if it asked the issuer.
  @discardableResult
  func refresh(at now: ContinuousClock.Instant) async -> Bool {
    let served: [UUID: Waiter] = waiters.withLock { $0 }
    guard !served.isEmpty || state.withLock({ $0.isRefreshDue(at: now) }) else { return false }
    await fetch(at: now)
    waiters.withLock { waiters in
      for id in served.keys { waiters.removeValue(forKey: id)?.finish() }
      for waiter in waiters.values { waiter.yield() }
    }
    return true
  }

  private func keepPolling() async {
    let interval: Duration =
      setting.fetchesKeys ? min(limits.poll, setting.keyRefresh) : limits.poll
    repeat {
      wakeups.continuation.yield()
      do { try await Task.sleep(for: interval) } catch { return }
      await pollFile()
    } while !Task.isCancelled
  }

  private func verifyAfterFetch(_ token: SignedToken) async -> IssuerKeySet.Verdict {
    let id: UUID = UUID()
    let (changes, waiter) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    waiters.withLock { waiters in
      if waiters.count < limits.waiters { waiters[id] = waiter } else { waiter.finish() }
    }
    defer { waiters.withLock { $0[id] = nil } }
    wakeups.continuation.yield()
    await withDiscardingTaskGroup { [limits] group in
      group.addTask {
        do { try await Task.sleep(for: limits.wait) } catch { return }
        self.state.withLock { $0.noteSlowFetch() }
        waiter.finish()
      }
      for await _ in changes where state.withLock({ $0.keys }).verify(token) == .valid { break }
      group.cancelAll()
    }
    return state.withLock { $0.keys }.verify(token)
  }

  /// Uses the file's keys if it has changed, and returns them; else returns nil.
  private func loadFile() async throws -> IssuerKeySet? {
    guard let path: String = setting.keyFile else { return nil }
    let bytes: Data = try await onFileThread { Data(try PrivateFile.read(path).utf8) }
    guard bytes != state.withLock({ $0.file }) else { return nil }
    do {
      let keys: IssuerKeySet = try await IssuerKeySet(parsing: bytes)
      state.withLock { $0.useFile(bytes, keys: keys) }
      return keys
    } catch {
      throw OpenIDError("can't use the JWKS in \(SecretPath.display(path)): \(error)")
    }
  }

  private func fetch(at now: ContinuousClock.Instant) async {
    let before: IssuerKeyState = state.withLock { $0 }
    let bytes: Data
    do {
      bytes = try await client.keySet(at: setting.keysURL, token: keysToken())
    } catch {
      state.withLock { $0.fetchFailed(error.description, at: now) }
      guard !Task.isCancelled, error.description != before.fetchProblem else { return }
      return logger.error(
        "can't fetch the issuer's JWKS; keeping the previous keys", metadata: ["error": "\(error)"])
    }
    do {
      let keys: IssuerKeySet =
        bytes == before.fetched ? before.keys : try await IssuerKeySet(parsing: bytes)
      state.withLock { $0.useFetched(bytes, keys: keys, at: now) }
      if bytes != before.fetched || before.fetchProblem != nil { report(keys, from: "issuer") }
      if bytes != before.fetched { await save(bytes, file: before.file) }
    } catch {
      let problem: String = "the fetched JWKS is invalid: \(error)"
      state.withLock { $0.fetchedCorruptSet(problem, at: now) }
      guard problem != before.fetchProblem else { return }
      logger.error(
        "the fetched JWKS is invalid; keeping the previous keys", metadata: ["error": "\(error)"])
    }
  }

  /// The file is read for each request, since Kubernetes replaces its token.
  private func keysToken() async throws(OpenIDError) -> String? {
    guard let path: String = setting.keysTokenFile else { return nil }
    do {
      return try await onFileThread { try PrivateFile.read(path) }
        .trimmingCharacters(in: .whitespacesAndNewlines)
    } catch {
      throw OpenIDError("\(error)")
    }
  }

  private func report(_ keys: IssuerKeySet, from source: String) {
    guard keys.count > 0 else {
      return logger.error(
        "the JWKS is empty; refusing all tokens of this issuer", metadata: ["source": "\(source)"])
    }
    logger.info(
      "loaded the issuer's JWKS",
      metadata: [
        "source": "\(source)", "keys": "\(TokenRefusal.quoted(keys.ids))",
        "skipped": "\(keys.skipped)",
      ])
  }

  private func save(_ bytes: Data, file: Data?) async {
    let saved: SavedIssuerKeys = SavedIssuerKeys(of: setting, file: file, in: directory)
    do {
      try await onFileThread { try saved.write(bytes) }
    } catch {
      logger.warning("can't save the issuer's JWKS", metadata: ["error": "\(error)"])
    }
  }

  private func restore() async {
    let saved: SavedIssuerKeys = SavedIssuerKeys(
      of: setting, file: state.withLock { $0.file }, in: directory)
    do {
      guard let bytes: Data = try await onFileThread({ try saved.read() }) else { return }
      let keys: IssuerKeySet = try await IssuerKeySet(parsing: bytes)
      state.withLock { $0.useFetched(bytes, keys: keys, at: nil) }
    } catch {
      logger.warning("ignoring the issuer's saved JWKS", metadata: ["error": "\(error)"])
    }
  }
}
