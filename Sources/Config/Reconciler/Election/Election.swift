/// An election that decides by a lease which of a source's reconcilers works.
struct Election: Sendable {
  /// The answer to the question which reconciler is to work.
  enum Answer: Sendable {
    /// This reconciler works. The opening is nil if the answer did not need it.
    case works(canResign: Bool, SourceReconciler.Opening?)
    /// Another reconciler works, whose name is given.
    case rests(String)
    /// The source must be fetched before the question can be answered.
    case needsNews
  }

  private let lease: any SourceLease
  private let reconciler: SourceReconciler
  private let options: ReconcileOptions
  /// The name of the source whose lease was asked for last.
  private var source: String?
  /// The source whose lease this reconciler holds, as of the last answer.
  private var held: String?

  init(_ lease: any SourceLease, _ reconciler: SourceReconciler, _ options: ReconcileOptions) {
    (self.lease, self.reconciler, self.options) = (lease, reconciler, options)
  }

  /// Asks which reconciler is to work, and takes the lease if it is free.
  ///
  /// - Parameter isFresh: true if a fetch of the source was just tried, with or without success.
  mutating func ask(isFresh: Bool) async throws -> Answer {
    if lease.isOfAllSources {
      source = options.name
      return try await lease.holder(of: "").map { .rests($0) } ?? .works(canResign: false, nil)
    }
    if let name = options.name { return try await claim(name, nil) }
    let opening = try await reconciler.open(options)
    if held != opening.name {
      switch try await reconciler.kinship(opening, isFresh: isFresh) {
      case .ours: break
      case .unknown: return .needsNews
      case .anothers:
        // The source lacks the store's commit, so the store's source may be another one of the same
        // name: its lease must not be taken. If no other reconciler works, the run reports the
        // conflict.
        (source, held) = (opening.name, nil)
        return try await lease.otherHolder(of: opening.name).map { holder in
          .rests("\(holder), and the live commit is not in the local history")
        } ?? .works(canResign: false, opening)
      }
    }
    return try await claim(opening.name, opening)
  }

  private mutating func claim(
    _ name: String, _ opening: SourceReconciler.Opening?
  ) async throws -> Answer {
    source = name
    if let holder = try await lease.holder(of: name) {
      held = nil
      return .rests(holder)
    }
    held = name
    return .works(canResign: true, opening)
  }

  func announce(_ source: String) async { await lease.announce(source) }

  /// Releases the lease, so that another reconciler can take it.
  mutating func resign() async {
    guard let name = held else { return }
    held = nil
    await lease.release(name)
  }

  /// Tells the working reconciler that the source may have new commits. If this fails, that reconciler
  /// finds them at its next fetch.
  func passOn() async {
    let name: String? = if let source { source } else { try? await reconciler.open(options).name }
    if let name { try? await reconciler.ring(name) }
  }
}
