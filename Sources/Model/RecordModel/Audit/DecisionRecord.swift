/// An operator's decision. The transaction that carries it out appends this record to the audit trail.
package struct DecisionRecord: Hashable, Sendable, Codable {
  package enum Action: String, Sendable, Codable {
    case suspend, resume, reject, abort, approve, skip, retry, retire
    case undoReject = "reject --undo"
    case forceResume = "resume --force"
    case resumeWithoutReview = "resume --without-review"
    case setScope = "source set"
  }

  package let action: Action
  package let commit: CommitID?
  /// The name that the operator gave.
  package var by: String
  package let reason: String?
  /// The time in the format of RFC 3339.
  package let time: String

  package init(
    _ action: Action, of commit: CommitID? = nil, by: String, reason: String?, time: String
  ) {
    self.action = action
    self.commit = commit
    self.by = by
    self.reason = reason
    self.time = time
  }

  /// - Parameter revision: the revision on which the transaction is fenced, which makes the key unique.
  package func put(in source: String, after revision: Int64) throws -> (
    key: [UInt8], value: [UInt8]
  ) {
    let subject: String = commit?.text ?? String(action.rawValue.prefix(while: \.isLetter))
    return (
      Array("\(ReservedKeys.trail(of: source))\(time)-\(revision)-\(subject)".utf8),
      try ReservedKeys.encode(self)
    )
  }
}

/// Returns the name to show for a decision. A claim can't hide the user whom the cluster has authenticated.
package func signature(claiming name: String, by user: String?) -> String {
  guard let user, name != user else { return name }
  let suffix: String = " (signed in as \(user))"
  // Output cuts long names, which must not remove the user.
  return oneLine(name.hasSuffix(suffix) ? String(name.dropLast(suffix.count)) : name, bytes: 80)
    + suffix
}

extension ReservedKeys {
  /// Returns the prefix of a source's `DecisionRecord`s. It sorts after all rejections and lies among them,
  /// because that is the only prefix that existing operator roles may write.
  package static func trail(of name: String) -> String { rejections(of: name) + "trail/" }
}
