// Encoding of directory claims and their responses. Integers are little-endian.
//
//   claim      is pending (u8), registry; sender and receiver are those of the hello before it
//   testimony  verdict (u8), is pending (u8), is blank (u8), term (u64), last index (u64),
//              membership (length and bytes, empty if unknown), registry
//   registry   count (u32), then member (u64) and directory (u64) of each entry, ascending

import BinaryCoding
import Cluster
import Raft
import RaftLog

extension ByteWriter {
  mutating func write(_ claim: DirectoryClaim) {
    write(claim.isPending)
    write(claim.directories)
  }

  mutating func write(_ testimony: Testimony) {
    let membership: Membership = testimony.state.membership
    write(testimony.verdict.rawValue)
    write(testimony.isPending)
    write(testimony.state.isBlank)
    write(testimony.state.term.rawValue)
    write(testimony.state.lastIndex.rawValue)
    write(membership == .unknown ? [] : membership.encoded(context: []))
    write(testimony.directories)
  }

  private mutating func write(_ directories: [MemberID: DirectoryID]) {
    write(UInt32(directories.count))
    for (member, directory) in directories.sorted(by: { $0.key < $1.key }) {
      write(member.rawValue)
      write(directory.rawValue)
    }
  }
}

extension ByteReader {
  mutating func readClaim(after hello: PeerFrame.Hello) throws(DecodingFailure) -> DirectoryClaim {
    let claim = DirectoryClaim(
      from: hello.from, to: hello.to, isPending: try readBool(),
      directories: try readDirectories())
    guard claim.directories[claim.from] != nil, claim.from != claim.to else {
      throw DecodingFailure("a claim without a directory of another member")
    }
    return claim
  }

  mutating func readTestimony() throws(DecodingFailure) -> Testimony {
    guard let verdict = Testimony.Verdict(rawValue: try readByte()) else {
      throw DecodingFailure("an unknown verdict")
    }
    let isPending: Bool = try readBool()
    let state = WitnessState(
      isBlank: try readBool(), term: Term(try read(UInt64.self)),
      lastIndex: LogIndex(try read(UInt64.self)), membership: try readOptionalMembership())
    return Testimony(
      verdict: verdict, isPending: isPending, state: state, directories: try readDirectories())
  }

  private mutating func readOptionalMembership() throws(DecodingFailure) -> Membership {
    let bytes: [UInt8] = try readBytes()
    if bytes.isEmpty { return .unknown }
    guard let membership = Membership.decode(bytes)?.membership else {
      throw DecodingFailure("an invalid membership")
    }
    return membership
  }

  private mutating func readDirectories() throws(DecodingFailure) -> [MemberID: DirectoryID] {
    let count: Int = try readCount(minimumSize: 16)
    guard count <= DirectoryRegistry.entryLimit else {
      throw DecodingFailure("a registry of \(count) directories")
    }
    var directories: [MemberID: DirectoryID] = [:]
    for _ in 0..<count {
      let member = MemberID(try read(UInt64.self))
      directories[member] = DirectoryID(try read(UInt64.self))
    }
    return directories
  }
}
