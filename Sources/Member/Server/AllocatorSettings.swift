import CAllocator

/// The settings of jemalloc, which replaces the C library's allocator in the whole program.
///
/// The results of `mallctl` are ignored: a refusal leaves unused memory with the process for longer.
package enum AllocatorSettings {
  /// Starts the threads that return unused memory to the system after ten seconds. Without them an idle
  /// process would keep it.
  package static func apply() {
    var isEnabled = true
    mallctl("background_thread", nil, nil, &isEnabled, MemoryLayout<Bool>.size)
  }

  /// Returns all unused memory to the system at once.
  static func releaseFree() { mallctl("arena.\(MALLCTL_ARENAS_ALL).purge", nil, nil, nil, 0) }
}
