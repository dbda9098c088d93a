import Cluster
import Foundation
import Logging
import Raft
import RaftLog
import Store

/// A member across all its starts and crashes. Its processes come and go, its disk stays.
// Unchecked: a simulation runs in one thread.
final class SimulatedMember: @unchecked Sendable {
  let id: MemberID
  private(set) var configuration: ClusterConfiguration
  let disk: SimulatedDisk
  private unowned let world: World
  private let folder: String
  private var random: SeededRandom
  /// Number in the name of the state's directory. It changes if a loss of power takes the state
  /// back.
  private var stateGeneration = 0
  /// Copy of an older state that a loss of power may bring back, with its applied index.
  private var image: (path: String, applied: UInt64)?
  /// Highest applied index that SQLite was asked to make durable. No loss of power takes the state
  /// back behind it.
  private var durable: UInt64 = 0
  private(set) var incarnation: Incarnation
  private(set) var member: ClusterMember?
  private var task: Task<Void, Never>?
  /// Time until which the process is stopped by a signal. Its events wait until then.
  var pausedUntil: VirtualTime = 0
  /// True if the connections of a paused member break, so that messages to it are lost.
  var losesWhilePaused = false
  /// Sum of all leaps of the member's clock, in microseconds.
  private(set) var leap: Int64 = 0
  var isRetired = false
  /// True if the disk may corrupt or lose writes.
  var isUnreliable: Bool = false
  /// True once the disk holds an entry.
  var hasLog: Bool = false
  private(set) var wasWiped: Bool = false
  /// True if the disk was wiped after the member had been admitted. It must never speak again.
  private(set) var hasLostIdentity: Bool = false
  /// Removed members, whose connections this member refuses for good.
  var refused: Set<MemberID> = []
  private(set) var isStarting = false

  init(_ world: World, _ configuration: ClusterConfiguration, folder: String) {
    self.world = world
    self.id = configuration.id
    self.configuration = configuration
    self.folder = folder
    let seed = world.options.seed ^ configuration.id.rawValue &* 0x9e37_79b9
    random = SeededRandom(seed: seed, purpose: "member")
    disk = SimulatedDisk(random: SeededRandom(seed: seed, purpose: "disk"))
    incarnation = Incarnation(member: configuration.id.rawValue, number: 0)
  }

  /// Watches of clients through this member. They end with its process.
  private var streams: [WatchStream] = []

  func leap(by microseconds: Int64) {
    leap += microseconds
    world.checks.leaps.append(world.now)
  }

  var isUp: Bool { member != nil }
  var isLearner: Bool { member?.status.membership.isVoter(id) == false }
  func keep(_ stream: WatchStream) { streams.append(stream) }
  private var answers: [StreamAnswer] = []
  func keep(_ answer: StreamAnswer) {
    answers.removeAll(where: \.isGiven)
    answers.append(answer)
  }
  private var sleepers: [Sleeper] = []
  func keep(_ sleeper: Sleeper) {
    sleepers.removeAll(where: \.isOver)
    sleepers.append(sleeper)
  }
  private var directory: String { folder + "/\(id)-\(stateGeneration)" }

  // MARK: - Starting

  /// Starts the member's process.
  ///
  /// - Throws: the reason why the member refuses to start, or an error of its disk.
  func start() throws {
    isStarting = true
    defer { isStarting = false }
    incarnation = Incarnation(member: id.rawValue, number: incarnation.number + 1)
    var configuration = configuration
    configuration.dataDirectory = directory
    try FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true)
    let owner = incarnation
    let started = try ClusterMember(
      configuration, environment: environment(for: owner),
      logger: Logger(label: "\(id)") { _ in SwiftLogNoOpLogHandler() },
      failStop: { [world] error in world.diskFailed(owner, error) },
      removed: { [world] in world.directoryRefused(owner) })
    member = started
    let transport = SimulatedTransport(world: world, owner: owner)
    task = Task(executorPreference: world.executor) { await started.run(transport: transport) }
  }

  private func environment(for owner: Incarnation) -> ClusterEnvironment {
    let world = world
    let drift =
      world.options.has(.drift) && !world.isHealing
      ? random.number(in: -world.options.driftPermille...world.options.driftPermille) : 0
    var environment = ClusterEnvironment(
      disk: disk.view(),
      clock: SimulatedClock(world: world, owner: owner, driftPermille: Int64(drift)),
      executor: world.executor,
      makeQueue: { label in SimulatedQueue(world: world, owner: owner, label: label) },
      seed: random.next(), logSalt: random.next(),
      observe: { node in
        if world.isAlive(owner) { world.checks.turned(owner, node) }
      },
      observeApplied: { [unowned self] entries, commands in
        if world.isAlive(owner), let store = member?.store {
          world.checks.applied(owner, entries, commands, position: store.current)
        }
      })
    // The member must cope with both: the work runs at once, or after other tasks that are ready.
    environment.runSoon = { [unowned self] work in
      if random.happens(permille: 500) {
        work()
      } else {
        Task(executorPreference: world.executor) { work() }
      }
    }
    environment.runsCallerJobs = { [unowned self] in random.happens(permille: 500) }
    environment.observeInstalled = { mark in
      if world.isAlive(owner) { world.checks.installed(mark, on: owner) }
    }
    return environment
  }

  // MARK: - Ending

  /// Ends the process. If the power is lost too, the disk is sure to keep only what was synced.
  func crash(losingPower: Bool) {
    let stopped = member
    if let stopped {
      durable = max(durable, stopped.store.durable)
      stopped.store.abandon()
    }
    member = nil
    task?.cancel()
    task = nil
    for stream in streams { stream.close() }
    streams = []
    for answer in answers { answer.give(false) }
    answers = []
    for sleeper in sleepers { sleeper.wake() }
    sleepers = []
    incarnation = Incarnation(member: id.rawValue, number: incarnation.number + 1)
    pausedUntil = 0
    if losingPower {
      disk.powerLost()
      if stopped != nil { takeStateBack() }
    } else {
      disk.processDied()
    }
    world.checks.crashed(id)
  }

  /// The settings with which a member restarts after it has lost its disk.
  enum Restart {
    case before
    /// The settings of a member that joins a running cluster, with its old id.
    case joiner
  }

  /// Ends the process, and replaces the disk and the state by empty ones.
  func wipe(restartingAs restart: Restart) {
    crash(losingPower: false)
    hasLostIdentity = disk.hasFile(named: DirectoryIdentity.Stage.admitted.rawValue)
    wasWiped = true
    hasLog = false
    disk.wipe()
    stateGeneration += 1
    image = nil
    durable = 0
    refused = []
    if restart == .joiner { configuration.founders = [] }
    world.checks.wiped(id)
  }

  // MARK: - The state's files

  /// Sometimes copies the current state, so that a later loss of power can bring it back.
  func copyState() {
    guard let member, random.happens(permille: 500) else { return }
    let path = folder + "/\(id)-image-\(incarnation.number)-\(world.now)"
    do {
      try member.store.commit()
      try FileManager.default.copyItem(atPath: directory + "/state", toPath: path)
    } catch {
      return world.fail("the state of \(id) can't be copied: \(error)")
    }
    if let image { try? FileManager.default.removeItem(atPath: image.path) }
    image = (path, member.store.current.appliedIndex)
  }

  /// Deletes the copy of an older state. The member has received a snapshot, and a snapshot's file
  /// is synced, so no loss of power brings back a state before it.
  func keptSnapshot() { image = nil }

  /// Sometimes replaces the state by an older copy. SQLite only promises the state that it was last
  /// asked to make durable, so a loss of power may undo everything after that.
  private func takeStateBack() {
    guard let image, image.applied >= durable, random.happens(permille: 700) else { return }
    stateGeneration += 1
    do {
      try FileManager.default.createDirectory(
        atPath: directory, withIntermediateDirectories: true)
      try FileManager.default.moveItem(atPath: image.path, toPath: directory + "/state")
    } catch {
      world.fail("the state of \(id) can't be taken back: \(error)")
    }
    self.image = nil
  }
}

/// Simulated thread of a member. It runs one closure after the other, and each takes virtual time.
struct SimulatedQueue: WorkQueue {
  let world: World
  let owner: Incarnation
  let label: String

  func async(_ work: @escaping @Sendable () -> Void) {
    world.enqueue(work, on: label, of: owner)
  }

  /// Runs `work` at once. No earlier closure is pending, since members call this only while the
  /// queue is idle.
  func run(_ work: () -> Void) {
    world.checks.count("jobs done by whoever brought them")
    work()
  }

  /// Does nothing: the process of a simulated member ends without waiting for its queues.
  func end(_ work: () -> Void) {}
}
