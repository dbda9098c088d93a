/// An author's consent to something that would refuse a commit.
package enum Waiver: String, CaseIterable, Sendable {
  /// Text is read differently than it looks.
  case ambiguous
  /// Keys or overrides are lost.
  case prune
  /// A secret is in plaintext.
  case plaintext

  package var trailer: String {
    "Configsync-Allow-" + rawValue.prefix(1).uppercased() + rawValue.dropFirst()
  }

  /// The form for a commit's title. Unlike the trailer, it survives every squash.
  package var tag: String { "[allow-\(rawValue)]" }

  /// The end of a hint.
  package var advice: String {
    "if this is intended, add the trailer '\(trailer): true' to the commit message, or '\(tag)' to its title"
  }
}

extension DiagnosticCode {
  /// The waiver that the advice for an error of this kind names; nil if none lifts it.
  package var waiver: Waiver? {
    switch self {
    case .textFolded, .textSpace, .textColon, .textConflict, .textBoolean, .numberZero,
      .numberLossy, .fileEmpty, .valueType, .rootText, .lineAmbiguous, .composeUnsupported:
      .ambiguous
    case .pruneLimit, .pruneEmpty, .layerRemoved, .keyOrphaned: .prune
    case .secretDeclassified, .secretUnsealed: .plaintext
    default: nil
    }
  }
}
