package import RecordModel

/// Reads as much of a source's timeline as its user asks for.
package final class TimelineReader {
  package private(set) var timeline = SourceTimeline()
  private let records: RecordReader
  private let source: String
  private let latestCorrection: Int64
  /// The revision from which the next state is searched backward.
  private var position: Int64
  /// An earlier result, which is appended once the reader gets to it.
  private var known: SourceTimeline?
  private var cursor: AuditCursor?

  /// - Parameters:
  ///   - revision: the timeline ends with the state that was live at this revision.
  ///   - latestCorrection: if known, it saves the search for emergency rollbacks after it.
  package init(
    of source: String, in records: RecordReader, through revision: Int64 = .max,
    knowing known: SourceTimeline? = nil, latestCorrection: Int64 = .max
  ) {
    self.records = records
    self.source = source
    self.latestCorrection = latestCorrection
    position = min(revision, .max - 1)
    self.known = known
  }

  /// Returns a state by its age, which is 0 for the latest; nil if it is beyond the timeline.
  package func state(age: Int) async throws -> SourceTimeline.State? {
    while timeline.states.count <= age, try await readMore() {}
    return timeline.states.dropFirst(age).first
  }

  /// Returns the latest state that meets a condition.
  package func first(where isWanted: (SourceTimeline.State) -> Bool) async throws -> SourceTimeline
    .State?
  {
    var age: Int = 0
    while let state: SourceTimeline.State = try await state(age: age) {
      if isWanted(state) { return state }
      age += 1
    }
    return nil
  }

  /// Returns the state that was live at a revision.
  package func state(at revision: Int64) async throws -> SourceTimeline.State? {
    try await first { $0.revision <= revision }
  }

  /// - Returns: false at the end of the timeline.
  private func readMore() async throws -> Bool {
    guard !timeline.isComplete, timeline.states.count < SourceTimeline.limit else { return false }
    let start: Int64 = known?.states.first?.revision ?? 0
    if let known, start >= position {
      timeline.states += known.states.prefix(SourceTimeline.limit - timeline.states.count)
      timeline.isComplete = known.isComplete && timeline.states.count < SourceTimeline.limit
      position = (timeline.states.last?.revision ?? 0) - 1
      self.known = nil
      cursor = nil
      return true
    }
    if cursor == nil {
      cursor =
        latestCorrection > start
        ? records.writes(.older, than: position + 1, of: source)
        : records.commits(.older, than: position + 1, of: source, pageSize: 4)
    }
    guard let entry: AuditEntry = try await cursor?.next() else {
      timeline.isComplete = true
      return false
    }
    position = entry.revision
    if position <= start {
      if position == start, entry.files == known?.states.first?.files { return true }
      // The store has another history, as after a restore.
      known = nil
    }
    if let state = SourceTimeline.State(entry) { timeline.states.append(state) }
    return true
  }
}

extension RecordReader {
  /// Returns the files that were live at a revision; nil if the source had none.
  package func files(at revision: Int64, of source: String) async throws -> LiveFiles? {
    try await TimelineReader(of: source, in: self, through: revision).state(age: 0)?.files
  }
}
