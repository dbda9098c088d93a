import PeerTransport
import RaftLog
import Store

/// The versions of the formats in which a member stores its data, and speaks to the others.
package enum FormatVersions {
  package static let log = Int(LogFormat.version)
  package static let state = Schema.version
  package static let members = peerProtocolVersion
}
