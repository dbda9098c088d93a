import Cluster
import NIOCore
import Raft
import Synchronization

/// Links to the other members, and the ids of members that were removed for good.
final class MemberRegister: Sendable {
  private struct State {
    var links: [MemberID: PeerLink] = [:]
    var inbound: [MemberID: any Channel] = [:]
    var removed: Set<MemberID> = []
    /// Members that connected to this one, until `update` confirms the address at which they are
    /// linked.
    var introduced: Set<MemberID> = []
    var isClosed = false
  }

  private let own: MemberID
  private let makeLink: @Sendable (MemberID, PeerAddress) -> PeerLink
  private let state = Mutex(State())

  init(own: MemberID, makeLink: @escaping @Sendable (MemberID, PeerAddress) -> PeerLink) {
    self.own = own
    self.makeLink = makeLink
  }

  func link(to member: MemberID) -> PeerLink? { state.withLock { $0.links[member] } }

  func isRemoved(_ member: MemberID) -> Bool { state.withLock { $0.removed.contains(member) } }

  /// Notes a member's connection to this one, and returns its previous one, which a partition may have left open.
  func replaceInbound(from member: MemberID, with channel: any Channel) -> (any Channel)? {
    defer {
      channel.closeFuture.whenComplete { _ in
        self.state.withLock { if $0.inbound[member] === channel { $0.inbound[member] = nil } }
      }
    }
    return state.withLock { $0.inbound.updateValue(channel, forKey: member) }
  }

  /// Connects to `members` and closes the links to all others.
  ///
  /// Links to `introduced` members stay open: the log entry that adds such a member may be about to
  /// arrive from that member.
  func update(_ members: [Peer], removed: Set<MemberID>) {
    var unneeded: [PeerLink] = []
    var opened: [PeerLink] = []
    state.withLock { state in
      state.removed = removed
      guard !state.isClosed else { return }
      state.introduced.subtract(removed)
      let kept = Set(members.map(\.id)).union(state.introduced)
      for (id, link) in state.links where !kept.contains(id) {
        unneeded.append(link)
        state.links[id] = nil
      }
      for member in members {
        // This also names a link that the code below creates.
        defer { if !member.name.isEmpty { state.links[member.id]?.name = member.name } }
        let link = state.links[member.id]
        if link?.address == MemberRegister.address(of: member) {
          state.introduced.remove(member.id)
        } else if state.introduced.contains(member.id), link?.isConnected == true {
          // The address in `members` may be older than the one that the other member gave, and the
          // link works.
          continue
        }
        connect(member, in: &state, opened: &opened, replaced: &unneeded)
      }
    }
    for link in unneeded { link.close() }
    for link in opened { link.connect() }
  }

  /// Connects at once to a member that has connected to this one, at the address that it gives,
  /// unless a link to it is open. The member counts as `introduced` until `update` brings the same
  /// address.
  func introduce(_ member: Peer) {
    var opened: [PeerLink] = []
    var replaced: [PeerLink] = []
    state.withLock { state in
      let link = state.links[member.id]
      guard !state.isClosed, link != nil || state.links.count < Membership.memberLimit
      else { return }
      state.introduced.insert(member.id)
      guard link?.isConnected != true else { return }
      connect(member, in: &state, opened: &opened, replaced: &replaced)
      if opened.isEmpty, let link { opened = [link] }
    }
    for link in replaced { link.close() }
    for link in opened { link.connectNow() }
  }

  private static func address(of member: Peer) -> PeerAddress? {
    member.urls.lazy.compactMap(PeerAddress.init(url:)).first
  }

  private func connect(
    _ member: Peer, in state: inout State, opened: inout [PeerLink], replaced: inout [PeerLink]
  ) {
    guard member.id != own,
      let address = MemberRegister.address(of: member),
      state.links[member.id]?.address != address
    else { return }
    if let old = state.links[member.id] { replaced.append(old) }
    let link = makeLink(member.id, address)
    link.name = state.links[member.id]?.name
    state.links[member.id] = link
    opened.append(link)
  }

  func close() {
    let links = state.withLock { state in
      state.isClosed = true
      defer { state.links = [:] }
      return Array(state.links.values)
    }
    for link in links { link.close() }
  }
}
