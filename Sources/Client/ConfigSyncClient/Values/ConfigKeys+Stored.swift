package import RecordModel

/// The conversion of stored values, type marks and candidates, for a consumer and for a relay.
extension ConfigKeys {
  /// Creates the keys of a folder.
  ///
  /// - Parameter marks: nil if they may not be read.
  package init(folder: String, revision: Int64, values: [ClientItem], marks: [ClientItem]?) {
    self.init(prefix: folder, revision: revision)
    for item in values {
      guard let name: ExactText = name(of: item.key) else { continue }
      entries[name] = Entry(item.value, isSecret: item.secrecy != .plain)
    }
    set(marks: marks)
  }

  /// - Parameter found: the keys of the marks; nil if they may not be read.
  mutating func set(marks found: [ClientItem]?) {
    set(storedMarks: found?.map { ($0.key, $0.value) })
  }

  mutating func set(storedMarks found: [(key: [UInt8], value: [UInt8])]?) {
    lacksMarks = found == nil
    var marks: [ExactText: TypeMark] = [:]
    for item in found ?? [] {
      guard let name = name(of: Array(item.key.dropFirst(TypeMark.prefix.utf8.count))) else {
        continue
      }
      marks[name] = TypeMark(stored: item.value)
      if marks[name] == nil { lacksMarks = true }
    }
    for (name, entry) in entries where entry.mark != marks[name] {
      entries[name]?.mark = marks[name]
    }
    maps = Set(
      marks.filter { $0.key.isFolder && $0.value == .map }.keys.map {
        ExactText(String(decoding: $0.bytes.dropLast(), as: UTF8.self))
      })
  }

  /// Changes the keys as the promotion of a candidate would.
  ///
  /// - Parameter secrets: the names that the user has called secret.
  package mutating func apply(candidate items: [ClientItem], secrets: [String] = [])
    -> CanaryState.Prefix.Changes
  {
    var result: CanaryState.Prefix.Changes = .absent
    for item in items {
      guard let key: CandidateKey = CandidateKey(item.key) else { continue }
      if case .selection = key { continue }
      guard item.isReadable, let change: CandidateChange = CandidateChange(stored: item.value)
      else { return .unreadable }
      result = .readable
      var entry: Entry?
      if case .put(let bytes, let mark) = change {
        // A user who can't read the live marks would guess the types after the promotion, too.
        entry = Entry(bytes, isSecret: item.secrecy != .plain, mark: lacksMarks ? nil : mark)
      }
      set(entry, for: key, secrets: secrets)
    }
    return result
  }

  /// Returns a service's reason for a rejection on one line, and without the secrets among these keys.
  package func redacting(_ reason: String) -> String {
    ConfigRejection(ConfigRejection(reason), about: self).description
  }

  private mutating func set(_ entry: Entry?, for key: CandidateKey, secrets: [String]) {
    func isSecret(_ name: String, below folder: String) -> Bool {
      secrets.contains { ConfigKeys.name(name, below: folder, isIn: $0) }
    }
    var entry: Entry? = entry
    switch key {
    case .change(let key) where key.count < prefix.utf8.count:
      if isSecret(ownKey, below: "") { entry?.isSecret = true }
      own = entry
    case .change(let key):
      guard let name: ExactText = name(of: key) else { return }
      if isSecret("\(name)", below: prefix) { entry?.isSecret = true }
      entries[name] = entry
    case .folderMark(let folder):
      guard folder.count > prefix.utf8.count, let name: ExactText = name(of: folder.dropLast())
      else { return }
      if entry?.mark == .map { maps.insert(name) } else { maps.remove(name) }
    case .selection:
      return
    }
  }
}

extension ClientItem {
  /// Creates an item whose revisions don't matter.
  package init(key: [UInt8], value: [UInt8], secrecy: Secrecy) {
    self.init(
      key: key, value: value, createRevision: 0, modRevision: 0, version: 0, lease: 0,
      secrecy: secrecy)
  }
}
