public import Checkout
public import ConfigSyncClient
import Foundation
public import Reconciler
import RecordModel

/// Leases of sources, held as keys `/.configsync/sources/<name>/lease` that are attached to one
/// lease of the store.
///
/// The lease counts as held for the time that the store has granted. The time starts before the
/// request, by this machine's clock.
public actor EtcdSourceLease: SourceLease {
  /// Limit of the time that releasing the lease may delay the end of the process.
  private static let farewell = Duration.seconds(2)
  /// Limit of attempts to take a lease that ends or changes during the request.
  private static let attempts = 3

  /// Host name and process id, as the name of a holder.
  public static var processName: String {
    "\(ProcessInfo.processInfo.hostName):\(ProcessInfo.processInfo.processIdentifier)"
  }

  private let client: ConfigClient
  private let name: String
  nonisolated let seconds: Int64
  private let takesOver: Bool
  private let now: @Sendable () -> Duration
  private var lease: (id: Int64, end: Duration)?
  /// Sources whose lease keys are attached to `lease`.
  private var held: Set<String> = []

  /// - Parameters:
  ///   - name: name of this holder, for people.
  ///   - seconds: time after which another reconciler takes over from a dead one. The store may
  ///     grant more.
  ///   - takesOver: takes a lease that another reconciler has. It then decides nothing, and only names
  ///     the reconciler that works.
  ///   - now: monotonic clock.
  public init(
    _ client: ConfigClient, name: String = EtcdSourceLease.processName, seconds: Int64 = 10,
    takesOver: Bool = false, now: @escaping @Sendable () -> Duration = ReconcilerClock.system.uptime
  ) {
    self.client = client
    self.name = name
    self.seconds = seconds
    self.takesOver = takesOver
    self.now = now
  }

  nonisolated public var pause: Duration { .seconds(Double(seconds) / 3) }
  nonisolated public var isOfAllSources: Bool { false }

  public func holder(of source: String) async throws -> String? {
    try await EtcdConfigTarget.translating {
      for _ in 0..<EtcdSourceLease.attempts {
        let lease = try await valid()
        if held.contains(source) { return nil }
        let found = try await put(source, lease)
        // Another call may have replaced the lease during the request.
        guard self.lease?.id == lease else { continue }
        // An earlier request may have written the key although its answer was lost.
        guard let found, found.lease != lease else {
          held.insert(source)
          return nil
        }
        return String(decoding: found.value, as: UTF8.self)
      }
      throw StoreFailure.unavailable(
        "the lease for source '\(source)' changed while it was being acquired")
    }
  }

  public func otherHolder(of source: String) async throws -> String? {
    try await EtcdConfigTarget.translating {
      let key = Array(ReservedKeys.lease(of: source).utf8)
      guard let found = try await client.range(.key(key)).items.first, found.lease != 0,
        found.lease != lease?.id
      else { return nil }
      return String(decoding: found.value, as: UTF8.self)
    }
  }

  public func release(_ source: String) async {
    guard held.remove(source) != nil, let lease else { return }
    let key = Array(ReservedKeys.lease(of: source).utf8)
    let mine = ClientCompare(key, .equal, .lease(lease.id))
    do {
      _ = try await client.transact(if: [mine], then: [.delete(.key(key))], else: [])
    } catch {
      // No other reconciler can take over, so this one continues or releases the lease again.
      if self.lease?.id == lease.id { held.insert(source) }
    }
  }

  /// Returns true if this reconciler has taken the lease of a source and not released it.
  func holds(_ source: String) -> Bool { held.contains(source) }

  /// Renews the lease while `body` runs, then revokes it.
  public func whileKept(_ body: @escaping @Sendable () async throws -> Void) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      // The lease is revoked only after all reconciling has ended.
      group.addTask { await self.keep(on: ContinuousClock()) }
      try await body()
      group.cancelAll()
    }
  }

  /// Returns the id of the store's lease, for other keys that are to expire with this process.
  func id() async throws -> Int64 { try await valid() }

  /// Releases the leases of all sources.
  func releaseAll() async {
    for source in held.sorted() { await release(source) }
  }

  /// Renews the lease until the task is cancelled, then revokes it.
  public func keep(on clock: some Clock<Duration>) async {
    while (try? await clock.sleep(for: pause)) != nil {
      // The next renewal comes before the lease ends. If all fail, `holder` notices that it has
      // ended.
      do { try await renew() } catch {}
    }
    guard let lease else { return }
    set(nil)
    // Revoke the lease, so that other reconcilers need not wait for its end. This task is
    // cancelled, so the request needs a task of its own.
    let client = client
    await Task {
      await withTaskGroup(of: Void.self) { group in
        group.addTask { try? await client.revokeLease(lease.id) }
        group.addTask { try? await Task.sleep(for: EtcdSourceLease.farewell) }
        await group.next()
        group.cancelAll()
      }
    }.value
  }

  /// Writes the lease key of a source, attached to `lease`, unless another holder has it.
  ///
  /// - Returns: the existing key, which another holder or an earlier try has written; nil if the
  ///   key was written.
  private func put(_ source: String, _ lease: Int64) async throws -> ClientItem? {
    let key = Array(ReservedKeys.lease(of: source).utf8)
    let found = try await client.putUnlessThere(key, Array(name.utf8), lease: lease)
    // A key without a lease has no holder: it was copied from another store or written by hand.
    guard let found, found.lease == 0 || takesOver && found.lease != lease else { return found }
    return try await client.putUnlessThere(key, Array(name.utf8), lease: lease, over: found)
  }

  /// Returns the id of a lease that has not ended. The lease is renewed or granted if necessary.
  private func valid() async throws -> Int64 {
    if let lease, lease.end > now() { return lease.id }
    // The store may still have a lease that has ended by this machine's clock: after a restart the
    // store gives each lease its full time again.
    if lease != nil { try await renew() }
    if let lease, lease.end > now() { return lease.id }
    let start = now()
    let granted = try await client.grantLease(seconds: seconds)
    // Another call may have set a lease during the request. The lease that was granted here is then
    // unused, and ends by itself.
    if let lease, lease.end > now() { return lease.id }
    set((granted.id, start + .seconds(granted.seconds)))
    return granted.id
  }

  private func renew() async throws {
    guard let lease else { return }
    let start = now()
    let left = try await client.renewLease(lease.id)
    let keys = left == nil ? nil : try await client.lease(lease.id)?.keys
    guard self.lease?.id == lease.id else { return }
    guard let left, let keys else { return set(nil) }
    self.lease = (lease.id, start + .seconds(left))
    // A key may have been deleted by hand.
    held.formIntersection(
      held.filter { keys.contains(Array(ReservedKeys.lease(of: $0).utf8)) })
  }

  /// Replaces the lease. No source is held any more, since the keys were attached to the old lease.
  private func set(_ lease: (id: Int64, end: Duration)?) { (self.lease, held) = (lease, []) }
}
