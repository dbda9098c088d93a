import RecordModel

/// The changed keys of a revision, grouped by their origin.
struct Provenance {
  /// The number of keys from which the largest group is implied instead of listed.
  private static let impliedKeys: Int = 32
  /// The size of a credit without its keys and message.
  private static let creditBytes: Int = 512

  var unchanged: [ConfigPath] = []
  var unknown: [ConfigPath] = []
  private(set) var credits: [CommitRecord.Credit] = []

  mutating func credit(_ keys: Set<ConfigPath>, to facts: CommitFacts, through merge: MergeRecord?)
  {
    guard !keys.isEmpty else { return }
    var credit = CommitRecord.Credit(facts: facts, keys: keys.sorted().map(\.text))
    credit.merge = merge
    // A merge commit is credited only with its own edits.
    credit.facts.mergedAuthor = nil
    credits.append(credit)
  }

  /// Adds the groups to a record. Those that exceed `CommitRecord.creditedBytes` become unknown.
  func write(to record: inout CommitRecord) {
    let commit: CommitID = record.facts.commit
    let own: Int = credits.first { $0.facts.commit == commit }?.keys.count ?? 0
    let largest: Int = ([unchanged.count, unknown.count] + credits.map(\.keys.count)).max() ?? 0
    var provenance = ProvenanceRecord()
    var listed: [CommitRecord.Credit] = credits
    if largest == own || largest < Self.impliedKeys {
      listed.removeAll { $0.facts.commit == commit }
    } else if let index: Int = listed.firstIndex(where: { $0.keys.count == largest }) {
      listed[index].keys = []
      provenance.rest = .credited
    } else {
      provenance.rest = largest == unknown.count ? .unknown : .unchanged
    }
    if provenance.rest != .unchanged { provenance.unchanged = Self.names(unchanged) }
    if provenance.rest != .unknown { provenance.unknown = Self.names(unknown) }
    let others: Int = Self.size(of: (provenance.unchanged ?? []) + (provenance.unknown ?? []))
    if listed.map(Self.size).reduce(others, +) > CommitRecord.creditedBytes {
      provenance = ProvenanceRecord(rest: .unknown)
      var bytes: Int = 0
      listed = credits.sorted { $0.keys.count < $1.keys.count }.filter { credit in
        bytes += Self.size(of: credit)
        return bytes <= CommitRecord.creditedBytes
      }
    }
    record.credits = listed.isEmpty ? nil : listed
    record.provenance = provenance
  }

  private static func names(_ keys: [ConfigPath]) -> [String]? {
    keys.isEmpty ? nil : keys.sorted().map(\.text)
  }

  private static func size(of strings: [String]) -> Int { strings.reduce(0) { $0 + $1.utf8.count } }

  static func size(of credit: CommitRecord.Credit) -> Int {
    creditBytes + size(of: credit.keys) + size(of: [credit.facts.subject, credit.facts.body ?? ""])
  }
}
