package import ConfigSyncClient
import Foundation
import HostSystem
import Logging
import RecordModel
import Synchronization

/// Follows the prefixes of a job, and keeps its outputs in sync with them.
package final class RenderService: Sendable {
  private let settings: ConsumerSettings
  private let installer: OutputInstaller
  private let job: Mutex<RenderJob>

  /// - Parameter settings: the way to the cluster. The job replaces its prefixes.
  package init(job: RenderJob, settings: ConsumerSettings) {
    self.settings = settings
    self.job = Mutex(job)
    installer = OutputInstaller(logger: settings.logger)
  }

  /// Writes the outputs once.
  package func runOnce() async throws {
    let consumer: Consumer = makeConsumer()
    try await withCleanup { try await consumer.start() }
    await consumer.noteFinishedJob()
  }

  /// Runs until the task is cancelled or shut down gracefully.
  ///
  /// - Parameters:
  ///   - repairInterval: the interval at which outputs are compared with the disk; zero for never.
  ///   - reloads: requests to load the job again, and to render it.
  ///   - load: reads the job from its files. If it throws, the previous job stays.
  package func run(
    repairInterval: Duration, reloads: AsyncStream<Void>,
    load: @escaping @Sendable () throws -> RenderJob
  ) async throws {
    try await withCleanup {
      while let next: RenderJob = try await follow(
        repairInterval: repairInterval, reloads: reloads, load: load)
      {
        job.withLock { $0 = next }
      }
    }
  }

  /// Renders keys and installs the outputs. If the keys are rejected, the last good outputs are kept intact.
  func use(_ keys: ConfigKeys) async throws {
    let job: RenderJob = job.withLock { $0 }
    for mistake in job.ineffectiveStrings(in: keys) {
      settings.logger.warning("--string has no effect", metadata: ["reason": "\(mistake)"])
    }
    do {
      try await installer.install(job.outputSet(for: keys), hasSecrets: keys.hasSecrets)
    } catch let rejection as ConfigRejection {
      do {
        try await installer.restore()
      } catch let failure as ConfigRejection where failure != rejection {
        settings.logger.error(
          "can't restore the previous outputs", metadata: ["reason": "\(failure)"])
      }
      throw rejection
    }
  }

  /// - Returns: a reloaded job that needs other prefixes; nil at the end.
  private func follow(
    repairInterval: Duration, reloads: AsyncStream<Void>,
    load: @escaping @Sendable () throws -> RenderJob
  ) async throws -> RenderJob? {
    let consumer: Consumer = makeConsumer()
    return try await withThrowingTaskGroup(of: RenderJob?.self) { group in
      group.addTask {
        try await consumer.run()
        return nil
      }
      group.addTask { await self.reload(on: reloads, load: load, consumer: consumer) }
      group.addTask {
        let pause: Duration = repairInterval > .zero ? repairInterval : RenderLimits.repairInterval
        while (try? await Task.sleep(for: pause)) != nil {
          await self.installer.removePreviousVersions()
          if repairInterval > .zero, await self.installer.poll() { consumer.refresh() }
        }
        return nil
      }
      defer { group.cancelAll() }
      return try await group.next() ?? nil
    }
  }

  /// - Returns: the first reloaded job that needs other prefixes; nil if the task is cancelled.
  private func reload(
    on requests: AsyncStream<Void>, load: @escaping @Sendable () throws -> RenderJob,
    consumer: Consumer
  ) async -> RenderJob? {
    for await _ in requests {
      do {
        let next: RenderJob = try await onFileThread(load)
        try await lockDirectories(of: next)
        settings.logger.info("reloaded the settings and templates; rendering again")
        let followed: [ExactText] = job.withLock { $0.prefixes.map { ExactText($0) } }
        guard next.prefixes.map({ ExactText($0) }) == followed else { return next }
        job.withLock { $0 = next }
      } catch {
        settings.logger.error(
          "reload failed; keeping the previous settings and templates",
          metadata: ["reason": "\(error)"])
      }
      consumer.refresh()
    }
    return nil
  }

  private func makeConsumer() -> Consumer {
    var settings: ConsumerSettings = job.withLock { $0.settings(from: self.settings) }
    settings.startsFromStaleKeys = !job.withLock { $0.outputs }.contains(where: \.hasContent)
    return Consumer(settings, kind: .files) { keys, _ in try await self.use(keys) }
  }

  private func lockDirectories(of job: RenderJob) async throws {
    try await installer.lock(job.outputs.map { $0.target(file: [], directory: [:]) })
  }

  /// Runs `body` with the directories locked, and then waits until the previous versions of directories can be removed.
  private func withCleanup(_ body: () async throws -> Void) async throws {
    try await lockDirectories(of: job.withLock { $0 })
    var failure: (any Error)?
    do { try await body() } catch { failure = error }
    // A task of its own does not inherit the cancellation.
    await Task { [installer] in
      guard await !installer.removePreviousVersions() else { return }
      try? await Task.sleep(for: RenderLimits.retention)
      await installer.removePreviousVersions()
    }.value
    await installer.unlock()
    if let failure { throw failure }
  }
}

extension RenderJob {
  /// Returns `base` with the prefixes of this job.
  package func settings(from base: ConsumerSettings) -> ConsumerSettings {
    let prefixes: [String] = prefixes
    var settings: ConsumerSettings = base
    settings.prefix = prefixes[0]
    settings.otherPrefixes = Array(prefixes.dropFirst())
    settings.includesOwnKeys = true
    return settings
  }
}

extension RenderOutput {
  /// True if the file or directory exists and is not empty. Lock files don't count.
  fileprivate var hasContent: Bool {
    if let names: [String] = try? FileManager.default.contentsOfDirectory(atPath: path) {
      return names.contains { !$0.hasPrefix(".") }
    }
    let size = try? FileManager.default.attributesOfItem(atPath: path)[.size] as? NSNumber
    return size?.intValue ?? 0 > 0
  }
}
