import Foundation

/// The I/O counters of the processes in a session, which show whether a silent program is working.
struct SessionActivity {
  private let session: pid_t
  private var counters: [pid_t: Data] = [:]

  init(session: pid_t) { self.session = session }

  /// Returns true if a process has started, exited, read or written since the last call, or if the
  /// kernel does not report that.
  mutating func hasChanged() -> Bool {
    var current: [pid_t: Data] = [:]
    let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
    for id in names.compactMap({ pid_t($0) }) where getsid(id) == session {
      // The process may have exited since it was listed.
      current[id] = try? FileHandle(forReadingFrom: URL(filePath: "/proc/\(id)/io")).readToEnd()
    }
    defer { counters = current }
    return current.isEmpty || current != counters
  }
}
