import KeyServices
package import Store
import Synchronization

/// The keeper of a member's opened keyring. It checks the master key from time to time, so that requests need
/// not wait for it.
package final class KeyringKeeper: Sendable {
  private struct State {
    var settings: EncryptionSettings
    var health = KeyringHealth()
    /// The error of the settings' file, if the settings are those that were read before.
    var settingsProblem: String?
    /// The check in progress. All requests that need it wait for this one.
    var check: Task<Void, Never>?
    /// True until this member has compared the wrappings with the master keys.
    var wantsRewrap: Bool = true
  }

  package let rewrapper: KeyringRewrapper?
  private let state: Mutex<State>
  private let readSettings: @Sendable () throws -> EncryptionSettings
  private let stored: @Sendable () -> StoredKeyring?
  private let alarmChanged: @Sendable (String?) -> Void
  private let tokenProblem: @Sendable (String) -> Void
  private let start = ContinuousClock.now

  /// - Parameters:
  ///   - readSettings: is called for each check. If it fails later on, the former settings stay.
  ///   - stored: returns the cluster's keyring, as this member has applied it.
  ///   - alarmChanged: gets each new value of `alarm`.
  ///   - tokenProblem: gets the reason why a Vault token can't be kept valid.
  ///   - rewrapper: nil if this keeper never changes the keyring.
  package init(
    readSettings: @escaping @Sendable () throws -> EncryptionSettings,
    stored: @escaping @Sendable () -> StoredKeyring?,
    alarmChanged: @escaping @Sendable (String?) -> Void = { _ in },
    tokenProblem: @escaping @Sendable (String) -> Void = { _ in },
    rewrapper: KeyringRewrapper? = nil
  ) throws {
    self.tokenProblem = tokenProblem
    self.rewrapper = rewrapper
    state = Mutex(State(settings: try readSettings()))
    (self.readSettings, self.stored, self.alarmChanged) = (readSettings, stored, alarmChanged)
  }

  package var settings: EncryptionSettings { state.withLock { $0.settings } }

  /// The reason why the master key or the settings' file can't be used; nil if the last check succeeded.
  package var alarm: String? { state.withLock { $0.health.failure?.reason ?? $0.settingsProblem } }

  /// Checks the master key, rewraps the data key and renews Vault tokens until the task is cancelled.
  package func run() async {
    async let _: Void = Vault.keepTokensValid(
      of: { settings.masterKeys.compactMap(\.vaultClient) }, warn: tokenProblem)
    var due = ContinuousClock.now
    repeat {
      // The rewrap comes first: a check that fails may drop the data keys that it needs.
      if due <= .now || state.withLock({ $0.health.failure != nil }) { requestRewrap() }
      await rewrapIfRequested()
      let generation = stored()?.generation
      guard due <= .now || alarm != nil || state.withLock({ $0.health.checked != generation })
      else { continue }
      await check()
      due = .now + settings.checkInterval
    } while (try? await Task.sleep(for: min(settings.checkInterval, EncryptionLimits.retryInterval)))
      != nil
  }

  /// Returns the cluster's newest keyring.
  package func newest() async throws(EncryptionError) -> Keyring {
    guard let generation = stored()?.generation else { throw .notConfigured }
    // A check that was already in progress may be of a former keyring; the next one is not.
    while state.withLock({ $0.health.checked ?? 0 }) < generation { await check() }
    return try state.withLock { $0.health }.keyring(from: generation)
  }

  /// The last keyring that opened; nil if none has, or after the grace period.
  package var opened: Keyring? { state.withLock { $0.health.opened } }

  /// Returns an item with its value in clear text. During a rotation, older values need no master key.
  package func decrypt(_ item: KeyValue) async throws(EncryptionError) -> KeyValue {
    guard item.isEncrypted else { return item }
    var opened = item
    if let value = try? state.withLock({ $0.health.opened })?.decrypt(item) {
      opened.value = value
    } else {
      opened.value = try await newest().decrypt(item)
    }
    return opened
  }

  /// Reads the settings and asks the master key, after this call has begun.
  package func checkNow() async {
    await state.withLock { $0.check }?.value
    await check()
  }

  /// Asks each master key about its wrapping; returns none if this member lacks the data keys. If a
  /// rewrap is pending and this member is the leader, it starts without waiting for the next check.
  package func wrappings() async -> [WrappingStatus] {
    guard let (keyring, stored) = currentKeyring() else { return [] }
    let survey: KeyringSurvey = await keyring.survey(stored, with: settings.masterKeys)
    if survey.isRewrapPending { requestRewrap() }
    return survey.statuses
  }

  /// Returns the settings as their file has them now.
  package func currentSettings() throws(EncryptionError) -> EncryptionSettings {
    do { return try readSettings() } catch { throw .refused("\(error)") }
  }

  func requestRewrap() { state.withLock { $0.wantsRewrap = true } }

  /// Returns the stored keyring with its opened form; nil if this member has not opened it.
  private func currentKeyring() -> (Keyring, StoredKeyring)? {
    guard let stored: StoredKeyring = stored(),
      let opened: Keyring = state.withLock({ $0.health.opened }),
      opened.generation == stored.generation
    else { return nil }
    return (opened, stored)
  }

  func rewrapIfRequested() async {
    let (isWanted, hasFailed): (Bool, Bool) = state.withLock {
      ($0.wantsRewrap, $0.health.failure != nil)
    }
    guard isWanted, let rewrapper, let (keyring, stored) = currentKeyring(),
      let scope: KeyringRewrapper.Scope = rewrapper.scope(isLockedOut: hasFailed)
    else { return }
    state.withLock { $0.wantsRewrap = false }
    // The next check reports a file that has become invalid.
    let masters: [MasterKey] = ((try? readSettings()) ?? settings).masterKeys
    if await !rewrapper.rewrap(keyring, stored: stored, with: masters, scope: scope) {
      requestRewrap()
    }
  }

  private func check() async {
    // The task belongs to no request, so that a cancelled request does not fail the others. Each call of a
    // master key has a deadline.
    await state.withLock { state in
      let check = state.check ?? Task { await self.askMasterKey() }
      state.check = check
      return check
    }.value
  }

  private func askMasterKey() async {
    let (before, stored) = (alarm, stored())
    var (settings, settingsProblem) = (settings, String?.none)
    do { settings = try readSettings() } catch { settingsProblem = "\(error)" }
    var result = Result<Keyring?, EncryptionError>.success(nil)
    do throws(EncryptionError) {
      if let stored {
        result = .success(try await Keyring(opening: stored, with: settings.masterKeys))
      } else if !settings.masterKeys.isEmpty {
        // A trial tells the operator of a wrong key before the first secret needs it.
        _ = try await Keyring(cluster: 0, replacing: nil).wrapped(by: settings.masterKeys)
      }
    } catch {
      result = .failure(error)
    }
    state.withLock { state in
      (state.settings, state.settingsProblem, state.check) = (settings, settingsProblem, nil)
      if case .failure = result, let stored { state.health.follow(stored) }
      state.health.note(result, of: stored?.generation, at: .now - start, grace: settings.grace)
    }
    if alarm != before { alarmChanged(alarm) }
  }
}

/// The results of a member's checks of the master key, as a value.
struct KeyringHealth {
  /// The last keyring that opened; nil once the master key was unavailable for the time of grace.
  private(set) var opened: Keyring?
  /// The generation that the last check tried to open; nil if there was none.
  private(set) var checked: Int64?
  /// The reason of the last check's failure, and the time of the first failure in a row.
  private(set) var failure: (reason: String, since: Duration)?

  mutating func note(
    _ result: Result<Keyring?, EncryptionError>, of generation: Int64?, at now: Duration,
    grace: Duration
  ) {
    checked = generation
    switch result {
    case .success(let keyring): (opened, failure) = (keyring, nil)
    case .failure(let error):
      let since = failure?.since ?? now
      failure = if case .locked(let reason) = error { (reason, since) } else { ("\(error)", since) }
      if now - since >= grace { opened = nil }
    }
  }

  /// Opens a later generation without a master key if it has the same data key, so that a rewrap by
  /// another member doesn't cut this member's grace period short.
  mutating func follow(_ stored: StoredKeyring) {
    opened = opened.map { Keyring(opening: stored, dataKey: $0.content.newest) ?? $0 }
  }

  /// Returns the opened keyring if it is of `generation` or a later one.
  func keyring(from generation: Int64) throws(EncryptionError) -> Keyring {
    guard let opened, opened.generation >= generation else {
      throw .locked(failure?.reason ?? "the keyring has not been loaded yet")
    }
    return opened
  }
}
