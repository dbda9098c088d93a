import Compiler
import RecordModel
import Records

/// A plain value that the store's history keeps. It must be hidden once it turns out to be a secret.
struct FormerValue {
  /// The number of revisions that are searched, and of those among them that are compiled because they removed or
  /// replaced a value. Older copies under other keys stay visible.
  fileprivate static let limits: (revisions: Int, removals: Int, changes: Int) = (1_000, 50, 10)

  let path: ConfigPath
  let bytes: [UInt8]
}

extension RevisionWriter {
  /// Returns the values that recent revisions have removed or replaced, if a plan seals a key for the first time.
  func formerValues(before plan: Plan) async throws -> [FormerValue] {
    let live: KeySpace? = store.actual.published
    guard store.actual.head != nil, !inputs.options.lacksHistory,
      plan.puts.contains(where: {
        $0.secret != nil && store.actual.items[$0.path]?.secrecy ?? .plain == .plain
          && live?[$0.path]?.secret == nil
      })
    else { return [] }
    let files: FileHistory = inputs.files
    var values: [FormerValue] = []
    var removals: Int = 0
    for age in 0..<FormerValue.limits.revisions where removals < FormerValue.limits.removals {
      guard let state: SourceTimeline.State = try await store.timeline.state(age: age),
        let previous: SourceTimeline.State = try await store.timeline.state(age: age + 1)
      else { break }
      let removes: Bool =
        !state.keys.isComplete || state.keys.listed.contains { $0.kind == .removed }
      if removes { removals += 1 }
      // A commit that Git no longer has must not keep a secret from being sealed.
      guard removes || age < FormerValue.limits.changes,
        let after: KeySpace = try? await files.keys(of: state.files),
        let before: KeySpace = try? await files.keys(of: previous.files)
      else { continue }
      values += KeySpaceDiff(from: before, to: after).changes.compactMap { change in
        change.old.flatMap {
          $0.secret == nil ? FormerValue(path: change.key, bytes: $0.value) : nil
        }
      }
    }
    return values
  }
}

extension Plan {
  /// Returns the keys whose old plaintext this plan turns into a secret, sorted.
  ///
  /// - Parameter carried: the keys that are secrets in earlier commits of the same revision.
  func formerPlaintexts(on actual: ActualState, after earlier: [FormerValue], carried: [ConfigPath])
    -> [ConfigPath]
  {
    let secrets: [Redactor.Versions] = puts.compactMap { put in
      put.secret.map { ([], [.exposed($0.exposed)]) }
    }
    guard !secrets.isEmpty || !carried.isEmpty else { return [] }
    func stored(at path: ConfigPath) -> FormerValue? {
      actual.items[path].flatMap {
        $0.secrecy == .plain ? FormerValue(path: path, bytes: $0.value) : nil
      }
    }
    let sealed: [FormerValue] = (puts.filter { $0.secret != nil }.map(\.path) + carried).compactMap(
      stored)
    let texts = Set(sealed.map(\.bytes))
    // A copy may be removed only by a later commit.
    let copies: [ConfigPath] =
      texts.isEmpty ? [] : actual.items.filter { texts.contains($0.value.value) }.map(\.key)
    let others: [FormerValue] = (puts.map(\.path) + deletes + copies).compactMap(stored) + earlier
    let versions: [Redactor.Versions] = others.map {
      (Array($0.path.text.utf8), [.plain($0.bytes), nil])
    }
    let exposed: [Redactor.Versions] = sealed.map { ([], [.exposed($0.bytes)]) }
    let hidden: [FormerValue] = zip(others, Redactor().redact(versions + secrets + exposed)).filter
    { $1[0]?.bytes != $0.bytes }.map(\.0)
    // A short value is no evidence of a copy, unless the key has kept its name, as when its file was moved.
    let moved: [FormerValue] = earlier.filter { old in
      texts.contains(old.bytes)
        && sealed.contains { $0.bytes == old.bytes && $0.path.lastSegment == old.path.lastSegment }
    }
    return Set((sealed + hidden + moved).map(\.path)).sorted()
  }
}
