import EtcdAPI
import EtcdProtos
import GRPCCore
import NIOHTTP1
import RelayCore
import Testing

@testable import ConfigSyncClient
@testable import GRPCServer
@testable import Relay

/// The headers and methods that released clients use. Never edit an existing literal.
struct ReleasedRequestTests {
  @Test(arguments: [
    "token", "authorization", "hasleader", "grpc-timeout", "grpc-encoding", "flagd-selector",
    "configsync-secrets", "configsync-detail", "configsync-progress", "configsync-stale",
  ])
  func metadataReachesTheServices(name: String) {
    let field: HeaderField? = Array(name.utf8).withUnsafeBufferPointer { HeaderField(name: $0) }
    #expect(field == .metadata(name: name))
  }

  @Test func metadataKeepsItsMeaning() {
    let views: [(ClientSecrets, SecretsView, String)] = [
      (.marked, .marked, "marked"), (.hidden, .hidden, "hidden"),
    ]
    for (sent, view, value) in views {
      #expect(Array(sent.metadata[stringValues: "configsync-secrets"]) == [value])
      #expect(SecretsView(of: GRPCCall(path: "", metadata: ["configsync-secrets": value])) == view)
    }
    #expect(WatchSender.progressHeader == "configsync-progress")
  }

  @Test func aRelayReadsTheHeadersOfAPoll() throws {
    var head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/config/v1/a/?wait=9s")
    head.headers = [
      "Configsync-Instance": "i", "Configsync-Labels": "zone=a", "If-None-Match": #""new""#,
      "Configsync-Using": #""old""#, "Configsync-Reason": "too%20low",
    ]
    let poll = try ConfigRequest(HTTPRequest(head))
    #expect(ConfigRequest.root == "/config/v1/" && poll.folder == "/a/")
    #expect(poll.query.wait == .seconds(9))
    #expect(poll.instance == "i" && poll.labels == ["zone": "a"])
    #expect(poll.verdict.seen == "new" && poll.verdict.using == "old")
    #expect(poll.verdict.reason == "too low")
  }

  /// The access matrix tests pin the same paths on the server side.
  @Test(arguments: [
    "Members/Replace", "Configuration/Publish", "Configuration/Authors", "Configuration/Origin",
    "Configuration/Login", "Configuration/Rights", "Consumers/Report", "Consumers/List",
    "Secrets/Commit", "Secrets/Status", "Secrets/Rotate", "Secrets/Hold", "Secrets/Held",
  ])
  func theClientKeepsItsMethodPaths(path: String) {
    let methods: [[MethodDescriptor]] = [
      Configsync_V1_Members.Method.descriptors, Configsync_V1_Configuration.Method.descriptors,
      Configsync_V1_Consumers.Method.descriptors, Configsync_V1_Secrets.Method.descriptors,
    ]
    #expect(methods.joined().map(\.fullyQualifiedMethod).contains("configsync.v1." + path))
  }
}
