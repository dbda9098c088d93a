package import Foundation
import GitSource
import Synchronization

/// Serves one editor on a pair of streams, and watches the disk for it.
package final class Connection: Sendable {
  private enum Event: Sendable {
    case frame(FrameReader.Frame)
    case diskChanged
    case end
  }

  /// The most messages that wait. Then the server stops reading, so the editor's writes block and nothing is lost.
  private static let waitingMessages: Int = 32
  /// A message counts once more for each multiple of this size, so that large ones can't fill the memory.
  private static let bytesPerMessage: Int = FrameReader.maximumMessageBytes / waitingMessages
  /// See `WorkingTreeWatch`. Its scans then take 2 % of a processor.
  private static let restFactor: Int = 50

  private let input: FileHandle
  private let output: FileHandle
  private let room: DispatchSemaphore = DispatchSemaphore(value: 0)
  private let waiting: Mutex<Int> = Mutex(0)
  private let hasDiskEvent: Atomic<Bool> = Atomic(false)
  private let events: (stream: AsyncStream<Event>, continuation: AsyncStream<Event>.Continuation) =
    AsyncStream.makeStream()

  package init(input: FileHandle, output: FileHandle) {
    self.input = input
    self.output = output
    for _ in 0..<Self.waitingMessages { room.signal() }
  }

  /// Returns once the editor says `exit` or goes away; true if it has asked for a shutdown first.
  package func serve(version: String) async -> Bool {
    Thread.detachNewThread { [self] in read() }
    let session = LanguageSession(version: version)
    var watches: [String: Task<Void, any Error>] = [:]
    defer { for watch in watches.values { watch.cancel() } }
    for await event in events.stream {
      var answers: [OutgoingMessage] = []
      switch event {
      case .frame(let frame):
        defer { for _ in 0..<Self.weight(of: frame) { room.signal() } }
        switch frame {
        case .message(let bytes): answers += await [session.receive(bytes)].compactMap(\.self)
        case .malformed(let error): answers.append(.error(nil, error))
        }
      case .diskChanged:
        hasDiskEvent.store(false, ordering: .relaxed)
        session.workspace.invalidateDisk()
      case .end: return session.state == .shutDown
      }
      if case .exited(let isOrderly) = session.state { return isOrderly }
      guard send(answers) else { return false }
      guard
        waiting.withLock({
          $0 -= 1
          return $0 == 0
        })
      else { continue }
      update(&watches, for: session.workspace)
      guard send(session.notices()),
        send(
          await session.diagnostics().map { .notification("textDocument/publishDiagnostics", $0) })
      else { return false }
    }
    return false
  }

  private func post(_ events: [Event]) {
    waiting.withLock { $0 += events.count }
    for event in events {
      if case .frame(let frame) = event { for _ in 0..<Self.weight(of: frame) { room.wait() } }
      self.events.continuation.yield(event)
    }
  }

  private static func weight(of frame: FrameReader.Frame) -> Int {
    guard case .message(let bytes) = frame else { return 1 }
    return min(waitingMessages, 1 + bytes.count / bytesPerMessage)
  }

  private func read() {
    var reader = FrameReader()
    var buffer = [UInt8](repeating: 0, count: 64 << 10)
    var readiness = pollfd(fd: input.fileDescriptor, events: Int16(POLLIN), revents: 0)
    // `FileHandle` traps on an error, and the editor's pipe may be non-blocking.
    while poll(&readiness, 1, -1) >= 0 || errno == EINTR {
      let count: Int = Foundation.read(readiness.fd, &buffer, buffer.count)
      guard count > 0 || count < 0 && [EINTR, EAGAIN].contains(errno) else { break }
      post(reader.frames(after: Data(buffer.prefix(max(count, 0)))).map(Event.frame))
    }
    post([.end])
  }

  /// Returns false if the editor has gone.
  private func send(_ messages: [OutgoingMessage]) -> Bool {
    let frames: [Data]? = try? messages.map { message in
      let body: Data = try message.json()
      return Data("Content-Length: \(body.count)\r\n\r\n".utf8) + body
    }
    return frames?.allSatisfy { (try? output.write(contentsOf: $0)) != nil } == true
  }

  /// Starts a watch for each new source, before its files are read, and ends those of the sources that are gone.
  private func update(_ watches: inout [String: Task<Void, any Error>], for workspace: Workspace) {
    let sources = workspace.sources
    for root in watches.keys where !sources.contains(where: { $0.root == root }) {
      watches.removeValue(forKey: root)?.cancel()
    }
    for source in sources where watches[source.root] == nil {
      let start: WorkingTreeWatch
      do {
        // A watch closes its repository's files after each scan.
        let own = try GitRepository(source.root, directory: source.repository.directory)
        start = try WorkingTreeWatch(of: own, restFactor: Self.restFactor)
      } catch {
        workspace.report("can't watch '\(source.root)' for changes by other programs: \(error)")
        continue
      }
      source.invalidateDisk()
      watches[source.root] = Task { [self] in
        var watch: WorkingTreeWatch = start
        while true {
          try await watch.waitForChange()
          if !hasDiskEvent.exchange(true, ordering: .relaxed) { post([.diskChanged]) }
        }
      }
    }
  }
}
