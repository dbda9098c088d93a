import Cluster
import NIOCore
import Raft
import RaftLog
import Testing

@testable import PeerTransport

/// Expands space-separated fields into little-endian bytes, without using the encoder under test.
///
/// `7` is a u8, `w7` a u32, `q7` a u64, `'ab` a string with its length, and `=AB` one without.
func wireBytes(_ fields: String) throws -> [UInt8] {
  try fields.split(separator: " ").flatMap { field throws -> [UInt8] in
    let rest: Substring = field.dropFirst()
    switch field.first {
    case "w": return [try #require(UInt8(rest)), 0, 0, 0]
    case "q": return [try #require(UInt8(rest)), 0, 0, 0, 0, 0, 0, 0]
    case "'": return [UInt8(rest.utf8.count), 0, 0, 0] + Array(rest.utf8)
    case "=": return Array(rest.utf8)
    default: return [try #require(UInt8(field))]
    }
  }
}

/// The frames of released members, since f60e72d unless noted. Never edit an existing literal.
struct ReleasedFrameTests {
  private let one = MemberID(1)
  private let two = MemberID(2)
  private let mark = SnapshotMark(index: LogIndex(4), term: Term(2))
  private let hello = PeerFrame.Hello(cluster: 9, from: MemberID(1), to: MemberID(2), urls: ["u"])
  private let peers: [Peer] = [Peer(id: MemberID(2), name: "b", urls: ["u"])]
  private let claim = DirectoryClaim(
    from: MemberID(1), to: MemberID(2), isPending: true, directories: [MemberID(1): DirectoryID(7)])

  private func pin(_ frame: PeerFrame, _ fields: String) throws {
    let bytes: [UInt8] = try wireBytes(fields)
    #expect(try frame.encoded() == wireBytes("w\(bytes.count) \(fields)"), "\(frame)")
    #expect(try PeerFrame(decoding: bytes) == frame)
  }

  private func pin(raft body: Message.Body, _ fields: String) throws {
    let message = Message(from: one, to: two, term: Term(3), body: body)
    try pin(.messages([message]), "2 w1 q1 q2 q3 \(fields)")
  }

  @Test func handshakesAndSnapshots() throws {
    try pin(.hello(hello), "1 =CSPEER04 q9 q1 q2 w1 'u")
    try pin(.snapshotBegin(term: Term(3), mark: mark, bytes: 99), "3 q3 q4 q2 q99")
    try pin(.snapshotChunk([1, 2]), "4 1 2")
    try pin(.snapshotEnd(crc: 7), "5 w7")
    try pin(.verdict(accepted: true), "6 1")
    try pin(.refused(reason: "no"), "7 'no")
    try pin(.inquiry, "8 =CSPEER04")
    try pin(.roster(.init(cluster: 9, peers: peers)), "9 q9 w1 q2 'b w1 'u")
    try pin(.removed, "10")
    // Since 50f4c3f.
    var report = PeerReport(format: 7)
    (report.applied, report.databaseBytes, report.upSeconds) = (LogIndex(4), 5, 6)
    try pin(.reportInquiry, "8 =CSREPORT")
    try pin(.report(report), "12 w7 q4 q5 q6")
    // Since 1a9946b.
    try pin(.featureInquiry, "8 =CSGROUPS")
    try pin(.claim(hello, claim), "8 =CSCLAIM1 q9 q1 q2 w1 'u 1 w1 q1 q7")
    let state = WitnessState(
      isBlank: true, term: Term(4), lastIndex: LogIndex(5),
      membership: Membership(voters: [one], learners: [two]))
    let verdicts: [Testimony.Verdict] = [.recorded, .unknownMember, .identityUsed, .otherHistory]
    for (tag, verdict) in verdicts.enumerated() {
      let testimony = Testimony(
        verdict: verdict, isPending: false, state: state, directories: claim.directories)
      try pin(.testimony(testimony), "13 \(tag) 0 1 q4 q5 w24 1 0 q1 0 0 1 0 q2 0 0 w1 q1 q7")
    }
  }

  @Test func raftMessages() throws {
    let index = LogIndex(9)
    let entries: [Entry] = [
      Entry(term: Term(3), index: LogIndex(5), kind: .command, payload: [8]),
      Entry(term: Term(3), index: LogIndex(6), kind: .noOperation, payload: []),
      Entry(
        term: Term(3), index: LogIndex(7), kind: .membership,
        payload: Membership(voters: [one], learners: []).encoded(context: [8])),
    ]
    try pin(raft: .preVoteRequest(last: mark), "1 q4 q2")
    try pin(raft: .preVoteReply(granted: true), "2 1")
    try pin(raft: .voteRequest(last: mark, isTransfer: true), "3 q4 q2 1")
    try pin(raft: .voteReply(granted: false), "4 0")
    try pin(
      raft: .append(previous: mark, entries: entries, commit: index),
      "5 q4 q2 q9 w3  q3 q5 0 w1 8  q3 q6 1 w0  q3 q7 2 w17 1 0 q1 0 0 0 0 0 0 8")
    try pin(raft: .appendAccepted(through: index), "6 q9")
    try pin(raft: .appendRejected(previous: index, hint: mark, hasLost: true), "7 q9 q4 q2 1")
    try pin(raft: .heartbeat(commit: index, token: 6), "8 q9 q6")
    try pin(raft: .heartbeatReply(token: 6), "9 q6")
    try pin(raft: .readRequest(ReadID(6)), "12 q6")
    try pin(raft: .readReply(ReadID(6), index: index), "13 q6 q9")
    try pin(raft: .timeoutNow, "15")
    try pin(raft: .committed(through: index), "16 q9")
  }

  @Test func forwardedRequests() throws {
    let changes: [(MembershipChange?, String)] = [
      (nil, "0"), (.addVoter(one), "1 q1"), (.addLearner(one), "2 q1"), (.promote(one), "3 q1"),
      (.remove(one), "4 q1"), (.replace(voters: [one], learners: [two]), "5 w1 q1 w1 q2"),
      (.exchange(one, for: two), "6 q1 q2"),  // Since 50f4c3f.
    ]
    for (change, fields) in changes {
      let proposal = Proposal(id: 6, payload: [7], change: change)
      try pin(raft: .forward([proposal]), "11 w1 q6 w1 7 \(fields)")
    }
    let reasons: [(DropReason, String)] = [
      (.noLeader, "0"), (.transferring, "1"), (.full, "2"), (.membership(.pending), "3 0 q0"),
      (.membership(.exists(one)), "3 1 q1"), (.membership(.unknown(one)), "3 2 q1"),
      (.membership(.notLearner(one)), "3 3 q1"), (.membership(.learnerBehind(one)), "3 4 q1"),
      (.membership(.noVoters), "3 5 q0"), (.membership(.wouldLoseQuorum), "3 6 q0"),
      (.membership(.tooMany(limit: 64)), "3 7 q64"),
    ]
    for (reason, fields) in reasons {
      try pin(raft: .forwardRefused([6], reason: reason), "14 w1 q6 \(fields)")
    }
    let leases: [(LeaseMessage.Body, String)] = [
      (.question(.renew(id: 4)), "0 q4 q0"), (.question(.timeLeft(id: 4)), "1 q4 q0"),
      (.answer(.alive(left: 4, ttl: 5)), "2 q4 q5"), (.answer(.unknown), "3 q0 q0"),
      (.answer(.undecided), "4 q0 q0"),
    ]
    for (body, fields) in leases {
      try pin(.lease(.init(from: one, to: two, number: 3, body: body)), "11 q1 q2 q3 \(fields)")
    }
  }
}
