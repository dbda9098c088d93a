/// The reason why a review doesn't count as an approval.
package enum ApprovalLapse: Error, Hashable, Sendable {
  case edited
  /// GitHub has moved the approval to a later head, and the approved one is unknown.
  case moved
  case retargeted
  case unfetchable
  case dismissed
  case changesRequested
  case requestedAgain
  case readOnly

  /// The end of a sentence that starts with the reviewer's name.
  package var text: String {
    switch self {
    case .edited: "approved before the last edit"
    case .moved: "approved before a rebase or an edit, and must approve again"
    case .retargeted: "approved before the target branch changed"
    case .unfetchable: "approved a commit that can't be fetched"
    case .dismissed: "had their review dismissed"
    case .changesRequested: "requested changes after approving"
    case .requestedAgain: "approved before the review was requested again"
    case .readOnly: "approved, but has no write access"
    }
  }
}
