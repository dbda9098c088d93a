import ConfigSyncClient
import RecordModel
import Store

/// The ranges that a relay follows for its prefixes.
struct RelayScope: Sendable {
  /// The prefixes, each with a final slash.
  let folders: [String]
  /// The values below the prefixes.
  let required: [KeyRange]
  /// Type marks and candidates, and for a prefix without a final slash, all keys that begin with it. They are
  /// followed if the user may read them.
  let optional: [KeyRange]

  init(prefixes: [String]) {
    let folders: [String] = Set(prefixes.map { ExactText(ConfigKeys.folder($0)) }).sorted()
      .map(\.description)
    let keys: [String] = prefixes.filter { ConfigKeys.folder($0) != $0 }
    let mirrors: [String] = [TypeMark.prefix, CandidateKeys.prefix]
    self.folders = folders
    required = folders.map { KeyRange(folder: $0) }
    optional =
      mirrors.flatMap { mirror in folders.map { KeyRange(folder: mirror + $0) } }
      + ([""] + mirrors).flatMap { mirror in keys.map { KeyRange.single(Key(mirror + $0)) } }
      + keys.map { KeyRange.prefix(Key($0)) }
  }

  /// A key that the relay may read, whether or not it exists.
  var anchor: Key { required[0].start }

  func contains(folder: String) -> Bool { folders.contains { folder.utf8.starts(with: $0.utf8) } }

  /// Returns true if a range has keys below a prefix.
  func overlaps(_ range: KeyRange) -> Bool {
    required.contains { $0.contains(range.start) || range.contains($0.start) }
  }

  /// Returns the parts of some ranges that the relay follows.
  func part(of ranges: [KeyRange]) -> [KeyRange] {
    let others: Rights = .some(Grants(readable: ranges, visible: [], writable: []))
    return
      (ranges.filter(wants) + (required + optional).filter { (try? others.checkRead($0)) != nil })
      .merged
  }

  /// Returns true if the relay follows a range unless its user lacks the permission.
  func wants(_ range: KeyRange) -> Bool {
    let wanted: Grants = Grants(readable: required + optional, visible: [], writable: [])
    return (try? Rights.some(wanted).checkRead(range)) != nil
  }
}

extension KeyRange {
  /// - Parameter subject: a prefix with a final slash, or a single key.
  init(subject: String) {
    self = subject.utf8.last == UInt8(ascii: "/") ? .prefix(Key(subject)) : .single(Key(subject))
  }

  init(folder: String) { self = folder.isEmpty ? .from(Key([0])) : .prefix(Key(folder)) }
}

extension ReplicaState {
  /// Returns the selection of a prefix; nil if there is none, or if it can't be decoded.
  func selection(for folder: String) -> Selection? {
    item(Key(CandidateKeys.selection(for: folder)))?.value
      .flatMap { try? ReservedKeys.decode(from: $0) }
  }
}
