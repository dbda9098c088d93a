import Testing

@testable import Store

/// The commands that released members replicate, since f60e72d unless noted. See `wireBytes` for
/// the notation. Never edit an existing literal.
struct ReleasedCommandTests {
  private let request = RequestID(member: 1, number: 2)

  private func pin(command: Command, _ fields: String) throws {
    let bytes: [UInt8] = try wireBytes(fields)
    #expect(command.encoded() == bytes, "\(command)")
    #expect(try Command(decoding: bytes) == command)
  }

  private func pin(_ action: Command.Action, _ fields: String) throws {
    try pin(command: Command(request: request, action: action), "1 q1 q2 \(fields)")
  }

  @Test func callers() throws {
    let callers: [(Caller, String)] = [
      (.nobody, "1"), (.user("u", provenAt: 5), "2 'u q5"),
      (.groupMember("u", groups: ["g"], provenAt: 5), "3 'u q5 w1 'g"),  // Since 1a9946b.
    ]
    for (caller, fields) in callers {
      let command = Command(request: request, caller: caller, action: .compact(Revision(7)))
      try pin(command: command, "2 q1 q2 \(fields) 8 q7")
    }
  }

  @Test func keysAndTransactions() throws {
    try pin(.put(PutRequest("k", .set([9]), lease: .set(7))), "2 'k 1 w1 9 1 q7 0")
    try pin(.put(PutRequest("k", .keep, lease: .keep, returnsPrevious: true)), "2 'k 0 0 1")
    try pin(.delete(DeleteRequest(.between("a", "b"), returnsPrevious: true)), "3 1 'a 'b 1")
    let compares: [(Compare.Relation, Compare.Target, String)] = [
      (.equal, .version(7), "0 0 q7"), (.greater, .create(Revision(7)), "1 1 q7"),
      (.less, .mod(Revision(7)), "2 2 q7"), (.notEqual, .value([9]), "3 3 w1 9"),
      (.equal, .lease(7), "0 4 q7"),
      (.equal, .digest(ValueDigest(dataKey: 7, bytes: [9])), "0 5 q7 w1 9"),  // Since 50f4c3f.
    ]
    for (relation, target, fields) in compares {
      let compare = Compare(.single("k"), target, is: relation)
      let transaction = Transaction(compares: [compare], success: [])
      try pin(.transaction(transaction), "4 w1 0 'k \(fields) w0 w0")
    }
    var query = RangeQuery(.from("k"))
    (query.revision, query.limit) = (Revision(3), 4)
    query.modBounds = RangeQuery.Bounds(minimum: Revision(5), maximum: Revision(6))
    query.createBounds = RangeQuery.Bounds(minimum: Revision(7), maximum: nil)
    let options: [(RangeQuery.Sort?, RangeQuery.Content, String)] = [
      (nil, .full, "0 0 0"), (.init(.key, .descending), .keysOnly, "1 1 1"),
      (.init(.version, .ascending), .countOnly, "2 0 2"),
      (.init(.create, .ascending), .full, "3 0 0"), (.init(.mod, .ascending), .full, "4 0 0"),
      (.init(.value, .ascending), .full, "5 0 0"),
    ]
    for (sort, content, fields) in options {
      (query.sort, query.content) = (sort, content)
      try pin(
        .transaction(Transaction(success: [.range(query)])),
        "4 w0 w1 1 2 'k q3 q4 \(fields) q5 q6 q7 q0 w0")
    }
  }

  @Test func membersLeasesAndAlarms() throws {
    try pin(.memberAttributes(.init(id: 7, name: "n", clientURLs: ["u"])), "5 q7 'n w1 'u")
    try pin(.memberChange(.add(id: 7, peerURLs: ["u"])), "6 0 q7 w1 'u")
    try pin(.memberChange(.remove(id: 7)), "6 1 q7 w0")
    try pin(.memberChange(.promote(id: 7)), "6 2 q7 w0")
    try pin(.memberChange(.relocate(id: 7, peerURLs: ["u"])), "6 3 q7 w1 'u")
    try pin(.memberChange(.found([Founder(id: 7, peerURLs: ["u"])])), "6 4 w1 q7 w1 'u")
    try pin(.lease(.grant(id: 7, ttl: 8)), "7 0 q7 q8")
    try pin(.lease(.revoke(id: 7)), "7 1 q7")
    try pin(.lease(.expire(id: 7, grantedAt: 8, term: 3)), "7 2 q7 q8 q3")
    let checkpoint = LeaseCheckpoint(id: 7, grantedAt: 8, remaining: 9)
    try pin(.lease(.checkpoint([checkpoint], term: 3)), "7 3 q3 w1 q7 q8 q9")
    try pin(.alarm(.raise(Alarm(member: 7, kind: .noSpace))), "9 1 q7 1")
    try pin(.alarm(.clear(Alarm(member: 7, kind: .corrupt))), "9 0 q7 2")
    try pin(.integrity(.check), "11 0")
    try pin(.integrity(.report(IntegrityReport(member: 7, index: 8, hash: 9))), "11 1 q7 q8 q9")
  }

  @Test func permissionsAndSecrets() throws {
    let changes: [(AuthChange, String)] = [
      (.enable, "0"), (.disable, "1"), (.addUser("u", passwordHash: nil), "2 'u 0"),
      (.addUser("u", passwordHash: "h"), "2 'u 1 'h"), (.deleteUser("u"), "3 'u"),
      (.changePassword("u", passwordHash: "h"), "4 'u 'h"), (.giveRole("r", to: "u"), "5 'r 'u"),
      (.takeRole("r", from: "u"), "6 'r 'u"), (.addRole("r"), "7 'r"), (.deleteRole("r"), "8 'r"),
      (.grant(Permission(.read, .single("k")), to: "r"), "9 'r 0 0 'k"),
      (.grant(Permission(.write, .single("k")), to: "r"), "9 'r 1 0 'k"),
      (.grant(Permission(.readWrite, .single("k")), to: "r"), "9 'r 2 0 'k"),
      (.revoke(.single("k"), from: "r"), "10 'r 0 'k"),
      (.admit("u", provenAt: 7, token: TokenDigest([9]), issuedAt: 8), "11 'u q7 w1 9 q8"),
    ]
    for (change, fields) in changes { try pin(.auth(change), "10 \(fields)") }
    // Since 50f4c3f.
    let edit = AccessEdit(revision: 5, changes: [.addRole("r")])
    try pin(.publish(Transaction(success: []), edit), "12 q5 w1 7 'r 4 w0 w0 w0")
    try pin(.keyring(StoredKeyring(generation: 7, bytes: [9])), "13 q7 w1 9")
  }
}
