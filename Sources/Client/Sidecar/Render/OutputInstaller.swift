import ConfigSyncClient
import Foundation
import HostProcess
import HostSystem
import Logging

/// Keeps outputs on the disk: it checks each change, replaces the outputs, and runs the reload command.
///
/// Calls of `install` and `restore` must not overlap. `poll` may be called at any time.
actor OutputInstaller {
  private typealias Fingerprint = [FileStatus?]

  private let logger: Logger?
  /// The outputs that were committed last, whether or not their reload has succeeded.
  private var installed: OutputSet?
  private var known: KnownPermissions = KnownPermissions()
  /// True until a first reload has succeeded or was not needed, and after a failed one.
  private var owesReload: Bool = true
  /// The state of the disk that needs no further attention; nil if the outputs have to be compared.
  private var settled: Fingerprint?
  /// Number of consecutive reloads after which an output differed from what was written.
  private var modifyingReloads: Int = 0
  /// Number of consecutive repairs of the installed content.
  private var repairs: Int = 0
  /// True if the last modification was left alone because there were too many repairs.
  private var hasStoppedRepairs: Bool = false
  /// The time at which `poll` last found a change on the disk.
  private var changedAt: ContinuousClock.Instant = .now
  private let locks: DirectoryLocks = DirectoryLocks()
  /// A counter that is odd while outputs are being installed.
  private var phase: Int = 0

  init(logger: Logger? = nil) { self.logger = logger }

  /// Reserves the existing directories among the targets for this process.
  ///
  /// - Throws: `FileProblem` if another process has reserved one.
  func lock(_ targets: [any OutputTarget]) async throws {
    let paths: [FilePath] = targets.directoryPaths
    guard !paths.isEmpty else { return }
    try await onFileThread { [locks] in try locks.acquire(paths) }
  }

  /// Releases all directories.
  func unlock() { locks.release(except: []) }

  /// Brings outputs to the service, unless it has them.
  ///
  /// - Parameter hasSecrets: true if the output of a check may quote a secret.
  /// - Throws: `ConfigRejection`. Unless it is about the reload command, no output has changed.
  func install(_ set: OutputSet, hasSecrets: Bool) async throws {
    try await exclusively {
      if try await replace(with: set, hasSecrets: hasSecrets) { try await reload(set) }
    }
  }

  /// Writes the last committed outputs again if they were removed or modified. They need no second check.
  func restore() async throws {
    guard var set: OutputSet = installed, modifyingReloads < RenderLimits.modifyingReloads else {
      return
    }
    guard !hasStoppedRepairs else { return }
    set.commands.check = nil
    try await exclusively { [set] in
      guard try await !onFileThread({ set.targets.allSatisfy(\.isCurrent) }) else { return }
      guard allowsRepair() else { return }
      _ = try await replace(with: set, hasSecrets: true)
      try await reload(set)
    }
  }

  /// Examines the disk.
  ///
  /// - Returns: true if an output has newly been removed or modified and is to be repaired, or has lost its lock.
  func poll(at now: ContinuousClock.Instant = .now) async -> Bool {
    guard let set: OutputSet = installed, phase.isMultiple(of: 2) else { return false }
    let start: Int = phase
    guard let seen: Fingerprint = try? await onFileThread({ set.fingerprint }) else { return false }
    guard seen != settled else {
      if phase == start, now - changedAt >= RenderLimits.stablePeriod { repairs = 0 }
      return false
    }
    changedAt = now
    let isLocked: Bool = (try? await lock(set.targets)) != nil
    let permissions: KnownPermissions? = try? await observedPermissions(of: set)
    let modified: [String]? = try? await onFileThread {
      set.outputs.filter { !$0.isCurrent }.map(\.path)
    }
    guard phase == start, let modified else { return false }
    settled = seen
    known = permissions ?? known
    guard isLocked else { return true }
    guard !modified.isEmpty, allowsRepair() else { return false }
    for path in modified {
      logger?.warning(
        "an output was removed or modified; restoring it", metadata: ["path": "\(path)"])
    }
    return true
  }

  /// Removes the previous versions of directories.
  ///
  /// - Returns: false if one must be retained a little longer.
  @discardableResult func removePreviousVersions() async -> Bool {
    let targets: [DirectoryTarget] = installed?.targets.compactMap { $0 as? DirectoryTarget } ?? []
    guard !targets.isEmpty else { return true }
    let results: [Bool]? = try? await onFileThread { targets.map { $0.removeLeftovers() } }
    return results?.contains(false) != true
  }

  /// Ends the series of repairs and reloads that a service causes by rewriting an output after each reload.
  private func allowsRepair() -> Bool {
    let isAtLimit: Bool = repairs >= RenderLimits.repairs
    if isAtLimit, !hasStoppedRepairs {
      logger?.warning(
        "an output was modified again after each repair; leaving it as it is",
        metadata: ["repairs": "\(repairs)"])
    }
    hasStoppedRepairs = isAtLimit
    return !isAtLimit
  }

  private func exclusively(_ body: () async throws -> Void) async throws {
    phase += 1
    defer { phase += 1 }
    do {
      try await body()
    } catch  where error is FileProblem || error is ProgramError {
      throw ConfigRejection("\(error)")
    }
  }

  /// - Returns: true if the service has to reload.
  private func replace(with set: OutputSet, hasSecrets: Bool) async throws -> Bool {
    try await lock(set.targets)
    try await protectSecrets(of: set)
    if let installed { known = try await observedPermissions(of: installed) }
    let isFirst: Bool = installed == nil
    let isStale: [Bool] = try await onFileThread { set.targets.map { !$0.isCurrent } }
    let hasChanges: Bool = isStale.contains(true)
    let isPending: Bool = try await onFileThread { set.isReloadPending }
    let wantsReload: Bool = owesReload && (!isFirst || set.commands.initialReload == .always)
    if hasChanges || isFirst {
      let staged: [(any StagedOutput)?] = try await onFileThread { [known] in
        try zip(set.targets, isStale).map { target, isStale in
          isStale || set.commands.check != nil ? try target.stage(keeping: known) : nil
        }
      }
      // Staging creates the directories that were missing.
      try await lock(set.targets)
      try await check(set, at: staged.compactMap { $0?.path.description }, hasSecrets: hasSecrets)
      try await onFileThread {
        try set.commit(
          set.outputs.indices.filter { isStale[$0] }.compactMap { index in
            staged[index].map { (set.outputs[index].target, $0) }
          })
      }
      settled = nil
    }
    let isNewContent: Bool = installed?.targets.map(\.files) != set.targets.map(\.files)
    repairs = isNewContent ? 0 : repairs + (hasChanges ? 1 : 0)
    hasStoppedRepairs = false
    installed = set
    try await onFileThread { [locks] in locks.release(except: set.targets.directoryPaths) }
    owesReload = hasChanges || isPending || wantsReload
    known = try await observedPermissions(of: set)
    return owesReload
  }

  /// Keeps a first secret from other users and from Git. A start fails instead, since someone can then choose a mode.
  private func protectSecrets(of set: OutputSet) async throws {
    let earlier: Set<FilePath>? = installed.map { Set($0.outputs.flatMap(\.secrets.paths)) }
    for output in set.outputs where !output.secrets.paths.isSubset(of: earlier ?? []) {
      try await onFileThread { [logger] in
        for path in output.secrets.exposed(in: output.target, after: earlier) {
          guard earlier != nil else {
            throw FileProblem(
              "everyone can read '\(path)', which would get a secret: restrict it with chmod, or choose a mode with --mode"
            )
          }
          try SecretFiles.hideFromOthers(path)
          logger?.warning(
            "an output gets a secret, so other users may no longer read it",
            metadata: ["path": "\(path)", "fix": "if they need it, set --mode"])
        }
        do {
          try GitIgnore.ignore(file: output.target.path.description)
        } catch {
          logger?.warning(
            "Git may not ignore an output with a secret", metadata: ["reason": "\(error)"])
        }
      }
    }
  }

  private func check(_ set: OutputSet, at paths: [String], hasSecrets: Bool) async throws {
    guard let text: String = set.commands.check else { return }
    let output: MemoryFile = try MemoryFile()
    var command: ShellCommand = set.command(text, paths: paths)
    command.endsGroup = true
    guard let failure: String = try await command.run(output: output) else { return }
    // A checker quotes the line that it does not like.
    guard !hasSecrets else {
      throw ConfigRejection(
        "the check \(failure); its output is omitted because it may contain a secret")
    }
    var quoted: String = output.tail(bytes: SidecarLimits.quotedBytes)
    for (path, output) in zip(paths, set.outputs) { quoted.replace(path, with: output.path) }
    throw ConfigRejection("the check \(failure)" + (quoted.isEmpty ? "" : ": \(quoted)"))
  }

  private func reload(_ set: OutputSet) async throws {
    var failure: String?
    if let text: String = set.commands.reload {
      failure = try await set.command(text, paths: set.outputs.map(\.path)).run()
    }
    try await noteModifications(of: set)
    if let failure { throw ConfigRejection("the command \(failure)") }
    if set.commands.reload != nil { try await onFileThread { set.clearPendingReload() } }
    owesReload = false
  }

  /// Keeps a command that moves or edits an output from causing an endless series of repairs and reloads.
  private func noteModifications(of set: OutputSet) async throws {
    let seen: Fingerprint? = try await onFileThread {
      set.isCurrent ? nil : set.fingerprint
    }
    modifyingReloads = seen == nil ? 0 : modifyingReloads + 1
    guard modifyingReloads >= RenderLimits.modifyingReloads else { return }
    settled = seen
    if modifyingReloads == RenderLimits.modifyingReloads {
      logger?.warning("an output changes during every reload; leaving it as the command left it")
    }
  }

  /// Returns the permissions of the files that have their content, and the known ones of the others.
  private func observedPermissions(of set: OutputSet) async throws -> KnownPermissions {
    try await onFileThread { [known] in
      var result: KnownPermissions = KnownPermissions()
      for (path, bytes) in set.targets.flatMap(\.files) {
        let found: FilePermissions? = path.holds(bytes) ? try FilePermissions(of: path) : nil
        result.byPath[path] = found ?? known.byPath[path]
      }
      for path in set.targets.flatMap(\.directories) {
        result.byDirectory[path] = try known.permissions(ofDirectory: path)
      }
      return result
    }
  }
}
