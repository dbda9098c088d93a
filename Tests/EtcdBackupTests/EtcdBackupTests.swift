import Foundation
import Store
import TestSupport
import Testing

@testable import EtcdBackup

/// `Tests/CLITests/Install/etcd.sh` has the real etcd read and write these files.
@Suite(.onSeparateThreads) final class EtcdBackupTests {
  private let folder = FileManager.default.temporaryDirectory.path + "/" + UUID().uuidString

  init() throws {
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
  }

  deinit { try? FileManager.default.removeItem(atPath: folder) }

  private func write(_ values: [[UInt8]]) throws -> String {
    var writer = try BoltWriter(folder + "/bolt")
    try writer.write("b", values.enumerated().map { (EtcdLayout.bytes(Int64($0)), $1) })
    try writer.finish()
    return folder + "/bolt"
  }

  private func read(_ path: String) throws -> [[UInt8]] {
    var values: [[UInt8]] = []
    try BoltReader(path).forEach(in: "b") { values.append($1) }
    return values
  }

  /// A value of 4,056 bytes fills a page, and 119 pages need a second level of branches.
  @Test(arguments: [0, 1, 2, 118, 119, 400], [0, 4_056, 4_057])
  func aBucketIsReadAsItWasWritten(count: Int, size: Int) throws {
    let values = (0..<count).map { [UInt8](repeating: UInt8($0 & 255), count: size) }
    #expect(try read(write(values)) == values)
  }

  @Test func damagedPagesEndNeitherInACrashNorInALoop() throws {
    let url = URL(fileURLWithPath: try write(Array(repeating: Array(0...255), count: 40)))
    let whole = try Data(contentsOf: url)
    var refused = 0
    for place in whole.indices where place % 4096 < 48 {
      for byte in [0, 5, 255] as [UInt8] {
        var damaged = whole
        damaged[place] = byte
        try damaged.write(to: url)
        if (try? read(url.path)) == nil { refused += 1 }
      }
    }
    #expect(refused > 300)
    try whole.dropLast(4096).write(to: url)
    #expect(throws: BackupError.self) { try read(url.path) }
  }

  @Test func aStateComesBackWithWhatEtcdLacks() throws {
    var rest = StateBesideKeys()
    (rest.cluster, rest.compactRevision) = (.max, Revision(3))
    rest.keyring = StoredKeyring(generation: 4, bytes: [1, 2])
    rest.leases = [-7, 7].map { Lease(id: $0, ttl: 60, remaining: 60, grantedAt: 0) }
    rest.users = ["ada": .init(passwordHash: nil, since: 1, roles: ["r"])]
    rest.roles = ["r": [Permission(.read, .from("a")), Permission(.write, .from("a"))]]
    try StateBuilder.build(folder + "/first", with: rest) { builder in
      for (revision, key, lease) in [(2, "a", 0), (3, "a", -7), (4, "b", 99)]
        as [(Int64, Key, Int64)]
      {
        let place = try #require(HistoryPlace(Revision(revision), 0))
        let item = KeyValue(
          key: key, value: [], createRevision: Revision(2), modRevision: place.revision, version: 1,
          lease: lease)
        try builder.add(item, at: place)
        try builder.credit("ada", with: place)
      }
    }
    try EtcdExport.convert(folder + "/first", to: folder + "/etcd")
    try EtcdImport.convert(folder + "/etcd", to: folder + "/second")
    var state = try SavedState(folder + "/second")
    rest.roles = ["r": [Permission(.readWrite, .from("a"))]]
    #expect(state.rest == rest)
    #expect(try state.nextVersions()?.map(\.item.lease) == [-7, 0])
    var authors: [String] = []
    try state.forEachAuthor { authors.append("\($0.revision.rawValue) \($1)") }
    #expect(authors == ["3 ada", "4 ada"])
  }

  @Test(arguments: [-1, 1 << 39, .max] as [Int64])
  func aRevisionWithoutRoomIsRefused(_ revision: Int64) {
    let bytes = EtcdLayout.bytes(revision) + [95] + EtcdLayout.bytes(0)
    #expect(throws: BackupError.self) { try EtcdLayout.place(bytes) }
  }
}
