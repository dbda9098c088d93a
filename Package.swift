// swift-tools-version: 6.2
import Foundation
import PackageDescription

/// Settings of every hand-written Swift target. Warnings are errors only in CI, so that a new one in a later Swift
/// stops nobody's build.
let strict: [SwiftSetting] =
  [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
  ] + (Context.environment["CI"] == "true" ? [.treatAllWarnings(as: .error)] : [])

/// The directory that holds a target. Documentation/internals/ARCHITECTURE.md describes each.
enum Group: String {
  case member = "Sources/Member"
  case config = "Sources/Config"
  case client = "Sources/Client"
  case model = "Sources/Model"
  case console = "Sources/Console"
  case relay = "Sources/Relay"
  case shared = "Sources/Shared"
  case top = "Sources"
  case tests = "Tests"
}

/// Returns a target and its tests. Only the tests depend on `testing`.
func module(
  _ name: String, in group: Group, _ dependencies: [Target.Dependency] = [],
  testing: [Target.Dependency] = []
) -> [Target] {
  let fixtures: String = "\(Context.packageDirectory)/Tests/\(name)Tests/Fixtures"
  return [
    .target(
      name: name, dependencies: dependencies, path: "\(group.rawValue)/\(name)",
      swiftSettings: strict),
    .testTarget(
      name: name + "Tests",
      dependencies: dependencies + testing + [.target(name: name), "TestSupport"],
      exclude: FileManager.default.fileExists(atPath: fixtures) ? ["Fixtures"] : [],
      swiftSettings: strict),
  ]
}

/// Returns the scripts of Tests/CLITests and their directories, which `Scripts/test.py` runs.
func scenarioFiles() -> [String] {
  let directory: String = "\(Context.packageDirectory)/Tests/CLITests"
  let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
  return names.filter { !$0.hasSuffix(".swift") }.sorted()
}

func systemLibrary(_ name: String, pkgConfig: String, apt: String) -> Target {
  .systemLibrary(
    name: name, path: "Sources/Shared/C/\(name)", pkgConfig: pkgConfig, providers: [.apt([apt])])
}

let nioSSL = Target.Dependency.product(name: "NIOSSL", package: "swift-nio-ssl")
let nioTLS = Target.Dependency.product(name: "NIOTLS", package: "swift-nio")
let x509 = Target.Dependency.product(name: "X509", package: "swift-certificates")
let asn1 = Target.Dependency.product(name: "SwiftASN1", package: "swift-asn1")
let nioEmbedded = Target.Dependency.product(name: "NIOEmbedded", package: "swift-nio")
let argumentParser = Target.Dependency.product(
  name: "ArgumentParser", package: "swift-argument-parser")
let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let heap = Target.Dependency.product(name: "HeapModule", package: "swift-collections")
let ordered = Target.Dependency.product(name: "OrderedCollections", package: "swift-collections")
let crypto = Target.Dependency.product(name: "Crypto", package: "swift-crypto")
let cryptoExtras = Target.Dependency.product(name: "CryptoExtras", package: "swift-crypto")
let sqlite = Target.Dependency.product(name: "GRDBSQLite", package: "GRDB.swift")
let grdb = Target.Dependency.product(name: "GRDB", package: "GRDB.swift")
let jwt = Target.Dependency.product(name: "JWTKit", package: "jwt-kit")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let lifecycle = Target.Dependency.product(
  name: "ServiceLifecycle", package: "swift-service-lifecycle")
let signals = Target.Dependency.product(
  name: "UnixSignals", package: "swift-service-lifecycle")
let atomics = Target.Dependency.product(name: "Atomics", package: "swift-atomics")
let metrics = Target.Dependency.product(name: "CoreMetrics", package: "swift-metrics")
let metricsTesting = Target.Dependency.product(name: "MetricsTestKit", package: "swift-metrics")
let configuration = Target.Dependency.product(name: "Configuration", package: "swift-configuration")
let configurationTesting = Target.Dependency.product(
  name: "ConfigurationTesting", package: "swift-configuration")
let hummingbird = Target.Dependency.product(name: "Hummingbird", package: "hummingbird")
let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioLocks = Target.Dependency.product(name: "NIOConcurrencyHelpers", package: "swift-nio")
let nioHTTP1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let nioHTTP2 = Target.Dependency.product(name: "NIOHTTP2", package: "swift-nio-http2")
let nioWebSocket = Target.Dependency.product(name: "NIOWebSocket", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let protobuf = Target.Dependency.product(name: "SwiftProtobuf", package: "swift-protobuf")
let grpcCore = Target.Dependency.product(name: "GRPCCore", package: "grpc-swift-2")
let grpcProtobuf = Target.Dependency.product(name: "GRPCProtobuf", package: "grpc-swift-protobuf")
let grpcTransport = Target.Dependency.product(
  name: "GRPCNIOTransportHTTP2", package: "grpc-swift-nio-transport")

var targets: [Target] = [
  systemLibrary("CNGHTTP2", pkgConfig: "libnghttp2", apt: "libnghttp2-dev"),
  systemLibrary("CZlib", pkgConfig: "zlib", apt: "zlib1g-dev"),
  systemLibrary("CLibGit2", pkgConfig: "libgit2", apt: "libgit2-dev"),
  systemLibrary("CCrypt", pkgConfig: "libxcrypt", apt: "libcrypt-dev"),
  systemLibrary("CYAML", pkgConfig: "yaml-0.1", apt: "libyaml-dev"),
  .systemLibrary(
    name: "CJsonnet", path: "Sources/Shared/C/CJsonnet", providers: [.apt(["libjsonnet-dev"])]),
  systemLibrary("CAllocator", pkgConfig: "jemalloc", apt: "libjemalloc-dev"),
  .systemLibrary(name: "CProcess", path: "Sources/Shared/C/CProcess"),
  .target(name: "CTOML", path: "Sources/Shared/C/CTOML"),
  .target(name: "CChecksum", path: "Sources/Shared/C/CChecksum"),
  .target(name: "CSearch", path: "Sources/Shared/C/CSearch"),
  .target(name: "CWebFiles", path: "Sources/Shared/C/CWebFiles"),
  .target(name: "CBuildID", path: "Sources/Shared/C/CBuildID"),
  .target(name: "CTestEnvironment", path: "Tests/CTestEnvironment", publicHeadersPath: "."),
  .target(
    name: "TestSupport", dependencies: ["CTestEnvironment", "HostProcess"],
    path: "Tests/TestSupport",
    exclude: [
      "Remotes/fault_proxy.py", "Remotes/forge.py", "Remotes/pulls.py", "Remotes/reviews.py",
      "Remotes/server_process.py",
    ],
    swiftSettings: strict),
  .target(
    name: "EtcdProtos", dependencies: [protobuf, grpcCore, grpcProtobuf],
    path: "Sources/Shared/EtcdProtos",
    swiftSettings: [.swiftLanguageMode(.v6)]),
]

// Layer 0: pure.
targets += module("BinaryCoding", in: .shared, ["CChecksum", "CSearch"])
targets += module("TextCoding", in: .shared)
targets += module("Raft", in: .member, [deque])
targets += module("ConfigModel", in: .model, ["TextCoding", "BinaryCoding"])
targets += module("RecordModel", in: .model, ["TextCoding", "BinaryCoding", "ConfigModel"])
targets += module("StoreModel", in: .model, ["ConfigModel"])
targets += module("Records", in: .model, ["ConfigModel", "RecordModel", "StoreModel"])
targets += module("Sealing", in: .config, ["TextCoding", "ConfigModel", crypto])
targets += module("MetricsText", in: .shared)
targets += module("HostSystem", in: .shared)
targets += module("HostNetwork", in: .shared, [nioCore, nioPosix])
targets += module("HostProcess", in: .shared, ["CProcess", "HostSystem"])
targets += module("JSONSchema", in: .model, ["ConfigModel", "TextCoding"], testing: ["Compiler"])
targets += module(
  "Jsonnet", in: .config, ["HostProcess", "HostSystem", "CJsonnet"], testing: ["jsonnet-worker"])
targets += module(
  "Compiler", in: .config,
  ["TextCoding", "BinaryCoding", "ConfigModel", "JSONSchema", "Jsonnet", "CYAML", "CTOML"])

// Layer 1: storage.
targets += module("RaftLog", in: .member, ["BinaryCoding", "Raft"])
targets += module("Store", in: .member, ["BinaryCoding", deque, grdb, sqlite])
targets += module(
  "CacheStorage", in: .config, ["BinaryCoding", "CBuildID", "Compiler", "TextCoding", grdb],
  testing: ["ConfigModel"])

// Layer 2: shell.
targets += module(
  "Cluster", in: .member, ["BinaryCoding", "Raft", "RaftLog", "Store", heap, logging])
targets += module("Importer", in: .config, ["Compiler", "ConfigModel", "HostSystem", "TextCoding"])
targets += module(
  "Reconciler", in: .config,
  ["HostSystem", "Compiler", "ConfigModel", "RecordModel", "Records", "StoreModel"],
  testing: ["RelayCore", ordered])

// Layer 3: edge.
targets += module("EtcdBackup", in: .member, ["BinaryCoding", "EtcdProtos", "Store", protobuf])
targets += module("OutboundHTTP", in: .shared, ["Identity", nioCore, nioHTTP1, nioHTTP2, nioPosix])
targets += module("OpenID", in: .shared, ["HostSystem", "OutboundHTTP", "TextCoding", crypto])
targets += module(
  "KeyServices", in: .shared,
  ["HostProcess", "HostSystem", "Identity", "OutboundHTTP", "TextCoding", crypto])
targets += module("Encryption", in: .member, ["BinaryCoding", "KeyServices", "Store", crypto])
targets += module(
  "Identity", in: .shared,
  ["HostSystem", "TextCoding", logging, asn1, crypto, cryptoExtras, nioCore, nioSSL, nioTLS, x509],
  testing: [nioPosix])
targets += module(
  "GRPCServer", in: .shared,
  ["CNGHTTP2", "CZlib", "HostNetwork", "Identity", nioCore, nioHTTP1, nioPosix, nioWebSocket])
targets += module(
  "EtcdAPI", in: .member,
  [
    "OpenID", "HostSystem", "MetricsText", logging, "TextCoding", "CCrypt", "Cluster", "Encryption",
    "KeyServices", "Store", "EtcdProtos",
    "GRPCServer",
    "EtcdBackup", "Identity", "OutboundHTTP", crypto, jwt, protobuf,
  ])
targets += module(
  "Gateway", in: .member,
  ["EtcdAPI", "EtcdProtos", "GRPCServer", "MetricsText", "TextCoding", nioHTTP1, protobuf])
targets += module(
  "PeerTransport", in: .member,
  [
    "HostNetwork", "HostSystem", "BinaryCoding", "Cluster", "Identity", "Raft", "RaftLog", logging,
    nioCore,
    nioPosix,
  ],
  testing: [nioEmbedded])
targets += module(
  "ConfigSyncClient", in: .client,
  [
    "TextCoding", "ConfigModel", "RecordModel", "EtcdProtos", "HostSystem", "Identity",
    "Records", "StoreModel", atomics,
    crypto, protobuf,
    grpcCore,
    grpcProtobuf, grpcTransport, lifecycle, logging, metrics, nioCore, nioLocks,
  ], testing: [metricsTesting])
targets += module(
  "Administration", in: .client, ["ConfigSyncClient", "RecordModel", "Records", "StoreModel"])
targets += module(
  "ConfigSyncProvider", in: .client, ["ConfigSyncClient", configuration, lifecycle],
  testing: [configurationTesting])
targets += module(
  "GitSource", in: .config,
  [
    "HostProcess", "HostSystem", "ConfigModel", "CLibGit2", "OutboundHTTP", "TextCoding", crypto,
    jwt,
  ])

// Layer 4: assemble.
targets += module(
  "BugReport", in: .console,
  [
    "HostProcess", "HostSystem", "ConfigSyncClient", "Identity", "OutboundHTTP",
  ])
targets += module(
  "Sidecar", in: .client,
  [
    "HostProcess", "HostSystem", logging, "ConfigModel", "RecordModel", "ConfigSyncClient",
    "EtcdProtos",
    "GRPCServer", "Identity",
    "CProcess", "JSONSchema", "Records", "StoreModel", protobuf, signals,
  ], testing: ["Compiler"])
targets += module(
  "Checkout", in: .config,
  [
    "Compiler", "ConfigSyncClient", "GitSource", "HostSystem", "KeyServices", "Reconciler",
    "RecordModel", "Sealing", "StoreModel",
  ])
targets += module(
  "LanguageServer", in: .config, ["Checkout", "Compiler", "ConfigModel", "GitSource", "HostSystem"])
targets += module(
  "Daemon", in: .config,
  [
    "Administration",
    "Checkout", "HostSystem", "TextCoding", "Compiler", "ConfigModel", "RecordModel",
    "ConfigSyncClient",
    "GRPCServer",
    "GitSource",
    "Identity",
    "MetricsText",
    "KeyServices", "OutboundHTTP", "Reconciler", "Sealing", "Records", "StoreModel", lifecycle,
    crypto,
    logging, nioHTTP1,
  ])
targets += module(
  "Operations", in: .config,
  ["Checkout", "Compiler", "GitSource", "Reconciler", "RecordModel", "Records", "StoreModel"],
  testing: ["Console", "Daemon"])
targets += module("RelayCore", in: .relay, ["ConfigModel", "RecordModel", "Store"])
targets += module(
  "Relay", in: .relay,
  [
    "RelayCore", "BinaryCoding", "ConfigModel", "RecordModel", "ConfigSyncClient", "EtcdAPI",
    "EtcdProtos",
    "GRPCServer",
    "Gateway", "HostSystem", "Identity", "MetricsText", "Sidecar", "Store", "StoreModel",
    "TextCoding", crypto, lifecycle, logging, nioHTTP1, protobuf,
  ])
targets += module(
  "ServerSettings", in: .member,
  ["OpenID", "Compiler", "ConfigModel", "Encryption", "HostSystem", "KeyServices", "TextCoding"])
targets += module(
  "Server", in: .member,
  [
    "OpenID", "HostSystem", "Cluster", "EtcdAPI", "GRPCServer", "Gateway", "Identity",
    "MetricsText",
    "PeerTransport",
    "Raft",
    "RaftLog", "Encryption", "EtcdBackup",
    "Store", "CAllocator", crypto, lifecycle, logging,
  ],
  testing: [
    "Compiler", "ConfigModel", "RecordModel", "ConfigSyncClient", "Checkout", "Daemon",
    "EtcdProtos",
    "GitSource",
    "ConfigSyncProvider", "Sidecar", configuration, "KeyServices", "Reconciler", "Relay", protobuf,
    grpcCore,
    grpcProtobuf, grpcTransport, grdb,
  ])

targets += module(
  "Bootstrap", in: .top,
  [
    "Administration",
    "Compiler", "ConfigModel", "RecordModel", "ConfigSyncClient", "Checkout", "Daemon",
    "Encryption",
    "GitSource",
    "HostSystem",
    "Identity", "Jsonnet", "KeyServices", "OpenID", "Records", "Sealing", "ServerSettings",
    "Reconciler",
    "StoreModel", crypto,
  ])
targets += module(
  "KubernetesAPI", in: .client, ["HostSystem", "KeyServices", "OutboundHTTP", "RecordModel"])
targets += module(
  "ChartJobs", in: .top,
  [
    "Administration",
    "ConfigModel", "ConfigSyncClient", "Identity", "KeyServices", "KubernetesAPI", "OutboundHTTP",
    "RecordModel", "StoreModel",
  ])
targets += module(
  "KubernetesSink", in: .client,
  [
    "ConfigModel", "RecordModel", "ConfigSyncClient", "HostSystem", "KeyServices", "MetricsText",
    "KubernetesAPI", "TextCoding",
    "OutboundHTTP",
    "Records", "Sidecar", "StoreModel", crypto, logging,
  ], testing: ["Compiler"])

targets += module(
  "Console", in: .console,
  [
    "Administration",
    "OpenID", "TextCoding", "BinaryCoding", "CWebFiles", "CZlib", "Compiler", "ConfigModel",
    "RecordModel",
    "ConfigSyncClient", "Checkout", "Daemon",
    "GRPCServer",
    "GitSource", "Identity", "KeyServices", "OutboundHTTP", "Reconciler", "Operations", "Records",
    "StoreModel",
    crypto, logging,
    nioHTTP1,
  ])
targets += module(
  "MemberConsole", in: .console,
  [
    "BinaryCoding", "Cluster", "Console", "EtcdAPI", "GRPCServer", "Raft", "Server", "Store",
    "ConfigModel", "RecordModel", "Identity", "Records", "StoreModel",
  ])

targets += module(
  "Simulator", in: .tests,
  [
    "BinaryCoding", "Cluster", "ConfigModel", "RecordModel", "Raft", "RaftLog", "Reconciler",
    "RelayCore", "Store",
    "Records", "StoreModel", logging,
  ])

// Layer 5: run.
targets += [
  .executableTarget(
    name: "simulate", dependencies: ["Simulator", argumentParser], path: "Tests/simulate",
    swiftSettings: strict),
  .executableTarget(
    name: "configsync",
    dependencies: [
      "OpenID", "TextCoding", "CacheStorage", "Compiler", "ConfigModel", "RecordModel",
      "ConfigSyncClient",
      "Checkout", "Daemon",
      "GitSource",
      "CProcess", "Encryption", "HostProcess", "HostSystem", "Identity", "JSONSchema", "Jsonnet",
      "KeyServices", "OutboundHTTP",
      "Administration", "Operations", "Reconciler", "Sealing",
      "BugReport", "Importer", "Console", "MemberConsole", "Server", "Sidecar", "Records",
      "StoreModel",
      "Bootstrap", "ChartJobs", "KubernetesSink", "Relay", "ServerSettings", "GRPCServer", nioHTTP1,
      "HostNetwork", "LanguageServer",
      argumentParser,
      lifecycle, logging, signals,
    ],
    swiftSettings: strict),
  .executableTarget(
    name: "jsonnet-worker", dependencies: ["CAllocator", "Jsonnet"], path: "Tests/jsonnet-worker",
    swiftSettings: strict),
  .executableTarget(
    name: "swift-probe", dependencies: ["ConfigSyncClient"], path: "Tests/SwiftProbe",
    swiftSettings: strict),
  .executableTarget(
    name: "compile-bench",
    dependencies: ["CacheStorage", "Compiler", "ConfigModel", "GitSource"],
    path: "Tests/Benchmarks/CompileBench", swiftSettings: strict),
  .executableTarget(
    name: "reload-bench", dependencies: ["ConfigSyncClient", logging],
    path: "Tests/Benchmarks/ReloadBench", swiftSettings: strict),
  .executableTarget(
    name: "limits-example", dependencies: ["ConfigSyncClient", hummingbird],
    path: "Examples/hummingbird", swiftSettings: strict),
  .testTarget(
    name: "CLITests",
    dependencies: [
      "configsync", "Compiler", "ConfigModel", "RecordModel", "ConfigSyncClient", "Checkout",
      "Daemon",
      "HostSystem",
      "Identity", "JSONSchema", "Records", "ServerSettings", "Sidecar", "TestSupport",
      "swift-probe",
    ],
    exclude: scenarioFiles(),
    swiftSettings: strict),
  .testTarget(name: "TidyTests", dependencies: ["TestSupport"], swiftSettings: strict),
]

let fuzzed: [Target.Dependency] = [
  "BinaryCoding", "CNGHTTP2", "Compiler", "ConfigModel", "EtcdAPI", "EtcdProtos", "GRPCServer",
  "Gateway", "Identity", "JSONSchema", "PeerTransport", "Raft", "RaftLog", "Store", protobuf,
  nioCore,
  nioEmbedded,
]
// libFuzzer has its own `main` function, so `make fuzz` builds a program. Otherwise these are tests
// with a few inputs for each target.
targets.append(
  Context.environment["FUZZ"] != nil
    ? .executableTarget(
      name: "fuzz", dependencies: fuzzed, path: "Tests/Fuzzing", exclude: ["FuzzingTests.swift"],
      swiftSettings: strict + [.unsafeFlags(["-parse-as-library"])])
    : .testTarget(
      name: "FuzzingTests", dependencies: fuzzed + ["TestSupport"], path: "Tests/Fuzzing",
      swiftSettings: strict))

// `ONLY=Raft swift test` builds only this module, its tests and their dependencies.
if let only = Context.environment["ONLY"] {
  var wanted: Set<String> = [only, only + "Tests"]
  var pending: [String] = wanted.sorted()
  while let next = pending.popLast() {
    // Tests evaluate Jsonnet in a separate process.
    if next == "Jsonnet", wanted.insert("jsonnet-worker").inserted {
      pending.append("jsonnet-worker")
    }
    for dependency in targets.first(where: { $0.name == next })?.dependencies ?? [] {
      switch dependency {
      case .byNameItem(let name, _), .targetItem(let name, _):
        if wanted.insert(name).inserted { pending.append(name) }
      default: break
      }
    }
  }
  targets.removeAll { !wanted.contains($0.name) }
}

let package = Package(
  name: "configsync",
  products: targets.map(\.name).filter(["ConfigSyncClient", "ConfigSyncProvider"].contains)
    .map { .library(name: $0, targets: [$0]) },
  dependencies: [
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
    .package(url: "https://github.com/apple/swift-asn1", from: "1.7.4"),
    .package(url: "https://github.com/apple/swift-atomics", from: "1.3.0"),
    .package(url: "https://github.com/apple/swift-certificates", from: "1.21.1"),
    .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
    .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0", traits: []),
    .package(url: "https://github.com/apple/swift-crypto", from: "4.5.2"),
    .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
    .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
    .package(url: "https://github.com/apple/swift-protobuf", from: "1.39.0"),
    .package(url: "https://github.com/groue/GRDB.swift", from: "7.10.0"),
    .package(url: "https://github.com/grpc/grpc-swift-2", from: "2.4.3"),
    .package(url: "https://github.com/grpc/grpc-swift-nio-transport", from: "2.9.2"),
    .package(url: "https://github.com/grpc/grpc-swift-protobuf", from: "2.4.1"),
    .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    .package(url: "https://github.com/vapor/jwt-kit", from: "5.7.1"),
  ],
  targets: targets,
  cxxLanguageStandard: .cxx17
)
