import Foundation

/// Lets Git use the terminal of the person who runs a command, as their shell would.
package enum ForegroundGit {
  /// True if programs that run with the user's configuration may prompt, and so have no deadline.
  @TaskLocal static var isEnabled: Bool = false

  /// Runs `body`. Without a controlling terminal, Git keeps its deadlines.
  package static func allowingPrompts(in body: () async throws -> Void) async rethrows {
    let terminal: Int32 = open("/dev/tty", O_RDONLY | O_CLOEXEC)
    let isInForeground: Bool = terminal >= 0 && tcgetpgrp(terminal) == getpgrp()
    if terminal >= 0 { close(terminal) }
    try await $isEnabled.withValue(isInForeground) { try await body() }
  }
}
