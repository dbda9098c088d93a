package import ConfigModel

/// The authors of merged commits. A change passes `owners` if all its authors
/// own it, whoever has merged it.
package struct Authorship: Sendable {
  package struct Author: Sendable {
    let commit: CommitID
    /// The addresses of the author, and of those who have approved the commit.
    let addresses: [String]

    package init(of commit: CommitID, addresses: [String]) {
      self.commit = commit
      self.addresses = addresses
    }
  }

  package var all: [Author] = []
  /// The authors of each changed key, as `blame` finds them, and those who wrote it while an error hid it.
  package var byKey: [ConfigPath: [Author]] = [:]
  /// The authors of each changed file.
  package var byFile: [String: [Author]] = [:]

  package init() {}

  /// Counts some commits as approved by further people.
  package mutating func add(approvers: [CommitID: [String]]) {
    guard !approvers.isEmpty else { return }
    func approved(_ authors: [Author]) -> [Author] {
      authors.map {
        .init(of: $0.commit, addresses: $0.addresses + approvers[$0.commit, default: []])
      }
    }
    all = approved(all)
    byKey = byKey.mapValues(approved)
    byFile = byFile.mapValues(approved)
  }
}
