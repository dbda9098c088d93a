import Foundation
import TestSupport
import Testing

/// Tests of the project's rules that the compiler does not check: imports, sizes and names.
@Suite(.onSeparateThreads) struct TidyTests {
  private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent().deletingLastPathComponent()

  /// Modules that each target may import, besides the standard library and `Synchronization`. A new
  /// target also needs a line in ARCHITECTURE.md.
  private static let imports: [String: Set<String>] = [
    "BinaryCoding": ["CChecksum", "CSearch"],
    "TextCoding": ["Foundation"],
    "Raft": ["DequeModule"],
    "RaftLog": ["BinaryCoding", "Glibc", "Raft"],
    "Store": ["BinaryCoding", "DequeModule", "Dispatch", "Foundation", "GRDB", "GRDBSQLite"],
    "Cluster": ["Dispatch", "Glibc", "HeapModule", "Logging", "Raft", "RaftLog", "Store"],
    "PeerTransport": [
      "HostNetwork", "HostSystem", "BinaryCoding", "Cluster", "Dispatch", "Foundation", "Identity",
      "Logging",
      "NIOCore",
      "NIOPosix", "Raft", "RaftLog",
    ],
    "GRPCServer": [
      "CNGHTTP2", "CZlib", "Glibc", "HostNetwork", "Identity", "NIOCore", "NIOHTTP1", "NIOPosix",
      "NIOWebSocket",
    ],
    "Gateway": [
      "EtcdAPI", "EtcdProtos", "Foundation", "GRPCServer", "MetricsText", "NIOHTTP1",
      "SwiftProtobuf", "TextCoding",
    ],
    "EtcdAPI": [
      "OpenID", "HostSystem", "MetricsText", "Logging", "TextCoding", "CCrypt", "Cluster", "Crypto",
      "Dispatch", "EtcdProtos", "Foundation",
      "GRPCServer",
      "Encryption", "EtcdBackup", "Identity", "JWTKit", "KeyServices", "Store", "SwiftProtobuf",
    ],
    "Identity": [
      "HostSystem", "Logging", "Crypto", "Foundation", "NIOCore", "NIOSSL", "NIOTLS", "SwiftASN1",
      "X509", "CryptoExtras", "TextCoding",
    ],
    "OutboundHTTP": ["Foundation", "Identity", "NIOCore", "NIOHTTP1", "NIOHTTP2", "NIOPosix"],
    "KeyServices": [
      "HostProcess", "HostSystem", "Crypto", "Foundation", "Identity", "OutboundHTTP", "TextCoding",
    ],
    "OpenID": ["Crypto", "Foundation", "HostSystem", "OutboundHTTP", "TextCoding"],
    "Encryption": ["BinaryCoding", "Crypto", "Foundation", "KeyServices", "Store"],
    "ConfigModel": ["TextCoding", "BinaryCoding", "Foundation"],
    "Operations": [
      "Checkout", "Compiler", "GitSource", "Reconciler", "RecordModel", "Records", "StoreModel",
    ],
    "RecordModel": ["TextCoding", "BinaryCoding", "ConfigModel", "Foundation"],
    "StoreModel": ["ConfigModel"],
    "Records": ["ConfigModel", "RecordModel", "StoreModel"],
    "Sealing": ["TextCoding", "ConfigModel", "Crypto", "Foundation"],
    "MetricsText": ["Foundation"],
    "HostSystem": ["CoreFoundation", "Foundation"],
    "HostNetwork": ["Glibc", "NIOCore", "NIOPosix"],
    "HostProcess": ["CProcess", "Foundation", "HostSystem"],
    "JSONSchema": ["ConfigModel", "Foundation", "TextCoding"],
    "Jsonnet": ["HostProcess", "HostSystem", "CJsonnet", "Glibc"],
    "Compiler": [
      "TextCoding", "BinaryCoding", "CTOML", "CYAML", "ConfigModel", "Dispatch", "JSONSchema",
      "Jsonnet", "Foundation",
    ],
    "CacheStorage": [
      "BinaryCoding", "CBuildID", "Compiler", "Foundation", "GRDB", "Glibc", "TextCoding",
    ],
    "GitSource": [
      "HostProcess", "HostSystem", "CLibGit2", "ConfigModel", "Crypto", "Foundation", "Glibc",
      "OutboundHTTP", "JWTKit", "TextCoding",
    ],
    "EtcdBackup": ["BinaryCoding", "EtcdProtos", "Foundation", "Store", "SwiftProtobuf"],
    "BugReport": [
      "HostProcess", "HostSystem", "ConfigSyncClient", "Foundation", "Identity", "OutboundHTTP",
    ],
    "Importer": ["Compiler", "ConfigModel", "Foundation", "HostSystem", "TextCoding"],
    "Reconciler": [
      "HostSystem", "Compiler", "ConfigModel", "RecordModel", "Records", "StoreModel",
    ],
    "ConfigSyncClient": [
      "Records",
      "TextCoding", "EtcdProtos", "Foundation", "GRPCCore", "GRPCNIOTransportHTTP2", "GRPCProtobuf",
      "Identity",
      "NIOCore", "SwiftProtobuf", "Atomics", "ConfigModel", "RecordModel", "CoreMetrics",
      "HostSystem", "NIOConcurrencyHelpers",
      "Crypto", "Logging", "ServiceLifecycle", "StoreModel",
    ],
    "Administration": ["ConfigSyncClient", "RecordModel", "Records", "StoreModel"],
    "ConfigSyncProvider": ["ConfigSyncClient", "Configuration", "Foundation", "ServiceLifecycle"],
    "Sidecar": [
      "Logging", "HostProcess", "HostSystem", "ConfigModel", "RecordModel", "ConfigSyncClient",
      "EtcdProtos",
      "CProcess", "Foundation", "GRPCServer",
      "Identity", "JSONSchema", "SwiftProtobuf", "UnixSignals", "Records", "StoreModel",
    ],
    "Checkout": [
      "Compiler", "ConfigSyncClient", "Foundation", "GitSource", "HostSystem", "KeyServices",
      "Reconciler", "RecordModel", "Sealing", "StoreModel",
    ],
    "LanguageServer": [
      "Checkout", "Compiler", "ConfigModel", "Foundation", "GitSource", "HostSystem",
    ],
    "Daemon": [
      "Administration",
      "Checkout", "Crypto",
      "HostSystem", "TextCoding", "Compiler", "ConfigModel", "RecordModel", "ConfigSyncClient",
      "Foundation",
      "GRPCServer",
      "GitSource",
      "Identity", "KeyServices", "Logging", "MetricsText", "NIOHTTP1", "Reconciler", "Sealing",
      "ServiceLifecycle", "Records", "StoreModel", "OutboundHTTP",
    ],
    "Server": [
      "Synchronization",
      "OpenID", "HostSystem", "CAllocator", "Cluster", "Crypto", "Encryption", "EtcdAPI",
      "Foundation",
      "GRPCServer",
      "EtcdBackup", "Gateway",
      "Identity", "Logging", "MetricsText", "PeerTransport", "Raft", "RaftLog", "ServiceLifecycle",
      "Store",
    ],
    "RelayCore": ["ConfigModel", "RecordModel", "Store"],
    "Relay": [
      "RelayCore", "BinaryCoding", "ConfigModel", "RecordModel", "ConfigSyncClient", "Crypto",
      "EtcdAPI",
      "EtcdProtos",
      "Foundation", "GRPCServer", "Gateway", "HostSystem", "Identity", "Logging", "MetricsText",
      "NIOHTTP1", "ServiceLifecycle", "Sidecar", "Store", "StoreModel", "SwiftProtobuf",
      "TextCoding",
    ],
    "ServerSettings": [
      "OpenID", "Compiler", "ConfigModel", "Encryption", "Foundation", "HostSystem", "KeyServices",
      "TextCoding",
    ],
    "Bootstrap": [
      "Administration",
      "Checkout", "Reconciler", "StoreModel", "Crypto",
      "Compiler", "ConfigModel", "RecordModel", "ConfigSyncClient", "Daemon", "Encryption",
      "Foundation",
      "GitSource", "HostSystem",
      "Identity", "Jsonnet", "KeyServices", "OpenID", "Records", "Sealing", "ServerSettings",
    ],
    "KubernetesAPI": ["Foundation", "HostSystem", "KeyServices", "OutboundHTTP", "RecordModel"],
    "ChartJobs": [
      "Administration",
      "ConfigModel", "ConfigSyncClient", "Foundation", "Identity", "KeyServices", "KubernetesAPI",
      "OutboundHTTP", "RecordModel", "StoreModel",
    ],
    "KubernetesSink": [
      "KubernetesAPI",
      "ConfigModel", "RecordModel", "ConfigSyncClient", "Foundation", "HostSystem", "KeyServices",
      "Logging",
      "MetricsText", "OutboundHTTP", "Sidecar", "Crypto", "Records", "StoreModel", "TextCoding",
    ],
    "configsync": [
      "Administration",
      "Checkout", "Operations",
      "Bootstrap", "ChartJobs", "KubernetesSink", "GRPCServer", "NIOHTTP1",
      "OpenID", "HostProcess", "HostSystem", "TextCoding", "ArgumentParser", "CacheStorage",
      "Compiler",
      "ConfigModel", "RecordModel", "ConfigSyncClient", "JSONSchema",
      "Daemon",
      "Foundation", "GitSource", "Identity", "Jsonnet", "Logging", "Reconciler", "Server",
      "CProcess", "Encryption", "KeyServices", "Sealing", "ServiceLifecycle", "Sidecar", "Importer",
      "BugReport", "Console", "MemberConsole", "UnixSignals", "Records", "StoreModel",
      "Relay", "ServerSettings", "HostNetwork", "LanguageServer",
    ],
    "Console": [
      "Administration",
      "Checkout", "Operations",
      "OpenID", "TextCoding", "BinaryCoding", "CWebFiles", "CZlib", "Compiler", "ConfigModel",
      "RecordModel",
      "ConfigSyncClient", "Crypto",
      "Daemon", "Foundation",
      "GRPCServer", "GitSource", "Identity", "KeyServices", "Logging", "NIOHTTP1", "Reconciler",
      "Records", "StoreModel",
    ],
    "MemberConsole": [
      "BinaryCoding", "Cluster", "Console", "EtcdAPI", "GRPCServer", "Raft", "Server", "Store",
      "ConfigModel", "RecordModel", "Identity", "Records", "StoreModel",
    ],
    "Simulator": [
      "BinaryCoding", "Cluster", "ConfigModel", "RecordModel", "Foundation", "Logging", "Raft",
      "RaftLog",
      "Reconciler", "Records", "RelayCore", "Store", "StoreModel",
    ],
    "simulate": ["ArgumentParser", "Foundation", "Simulator"],
    "TestSupport": ["Foundation", "HostProcess", "Testing"],
  ]

  /// Modules that may be imported in certain folders only.
  private static let confined = [
    "CYAML": ["Compiler/Parse/"], "CTOML": ["Compiler/Parse/"], "CBuildID": ["CacheStorage/"],
    "CCrypt": ["EtcdAPI/Auth/"], "CJsonnet": ["Jsonnet/Worker/"],
  ]

  /// The files of the CLI that read a commit's fate. None of them delivers a commit, and the list must not grow.
  private static let fateReaders: [String] = [
    "configsync/Rollouts/RolloutControl.swift"
  ]

  private static let groups: [String] = [
    "Client", "Config", "Console", "Member", "Model", "Relay", "Shared",
  ]
  private static let fileLines = 400
  private static let functionLines = 60
  /// Words that say nothing in the name of a type (CONTRIBUTING.md, "Names and comments").
  private static let bannedWords = [
    "Manager", "Helper", "Util", "Processor", "Common", "Context",
  ]

  private struct Source {
    var path: String
    var target: String
    var lines: [String]
  }

  private static func sources(in folder: String) throws -> [Source] {
    let base = root.appendingPathComponent(folder)
    let paths = try FileManager.default.subpathsOfDirectory(atPath: base.path).sorted()
    return try paths.filter { $0.hasSuffix(".swift") && !$0.contains("EtcdProtos/") }.map { path in
      let text = try String(contentsOf: base.appendingPathComponent(path), encoding: .utf8)
      return Source(
        path: path, target: path.components(separatedBy: "/")[0],
        lines: text.components(separatedBy: "\n"))
    }
  }

  /// Returns the files of all targets but the tests. Each path begins with its target's name.
  private static func targetSources() throws -> [Source] {
    let grouped: [Source] = try groups.flatMap { try sources(in: "Sources/\($0)") }
    let command: [Source] = try sources(in: "Sources").filter { !groups.contains($0.target) }
    let support: [Source] = try sources(in: "Tests").filter {
      ["Simulator", "TestSupport", "simulate"].contains($0.target)
    }
    return grouped + command + support
  }

  @Test func targetsImportOnlyWhatTheyMay() throws {
    let statement = /(?:\w+ )?import (?:struct |enum )?(\w+)/
    var targets: Set<String> = []
    for source in try Self.targetSources() {
      targets.insert(source.target)
      let allowed = try #require(Self.imports[source.target], "no list for \(source.target)")
      for line in source.lines where line.mentions("import ") {
        guard let match = line.prefixMatch(of: statement) else { continue }
        let module = String(match.output.1)
        if module == "Synchronization" { continue }
        #expect(allowed.contains(module), "\(source.path) imports \(module)")
        if let folders = Self.confined[module] {
          #expect(
            folders.contains { source.path.hasPrefix($0) }, "\(source.path) imports \(module)")
        }
      }
    }
    #expect(targets == Set(Self.imports.keys), "the list names the targets that there are")
  }

  @Test func noTwoGroupsImportEachOther() throws {
    let sources: URL = Self.root.appendingPathComponent("Sources")
    var groups: [String: String] = [:]
    for group in Self.groups {
      let path: String = sources.appendingPathComponent(group).path
      for target in try FileManager.default.contentsOfDirectory(atPath: path) {
        groups[target] = group
      }
    }
    var imported: [String: Set<String>] = [:]
    for (target, modules) in Self.imports {
      guard let group: String = groups[target] else { continue }
      imported[group, default: []].formUnion(
        modules.compactMap { groups[$0] }.filter { $0 != group })
    }
    // A cycle remains after all groups that import no remaining one are removed.
    while let leaf = imported.first(where: { $0.value.isDisjoint(with: imported.keys) }) {
      imported[leaf.key] = nil
    }
    #expect(imported.keys.sorted() == [])
  }

  /// Logic in the CLI has no unit tests. `Operations` decides where a commit goes, and whether it is live.
  @Test func theCLILeavesDeliveryToOperations() throws {
    var readers: Set<String> = []
    for source in try Self.targetSources() where source.target == "configsync" {
      let decides: Bool = source.lines.contains {
        $0.mentions(
          "SourceOutcome", ".outcome(of: commit", ".evidence(", "ChangePlan", "ReachedSources",
          "ChangeForecast",
          "LiveCheck", "DeliveryBranch", "RollbackPlanner(", ".push(")
      }
      if decides { readers.insert(source.path) }
    }
    #expect(readers.sorted() == Self.fateReaders)
  }

  @Test func filesAndFunctionsKeepTheirSize() throws {
    // A regex literal is compiled each time it is evaluated, so it stays outside the loop.
    let declaration = /^( *)(?:[a-z@]+(?:\(\w+\))? )*(?:func |init[?(<])/
    for source in try Self.targetSources() {
      // The last newline begins no line of its own.
      #expect(source.lines.count - 1 <= Self.fileLines, "\(source.path) is too long")
      var start: Int?
      var indent = ""
      for (number, line) in source.lines.enumerated() {
        // A requirement of a protocol has no closing brace, so the next function at the same
        // indentation starts the count again.
        if line.mentions("func ", "init"), let match = line.prefixMatch(of: declaration),
          start == nil || match.output.1 == indent
        {
          start = number
          indent = String(match.output.1)
        }
        let isOneLine = start == number && (line.hasSuffix(" }") || line.hasSuffix("{}"))
        guard let first = start, line == indent + "}" || isOneLine else { continue }
        #expect(
          number - first < Self.functionLines,
          "\(source.path):\(first + 1) has a function of \(number - first + 1) lines")
        start = nil
      }
    }
  }

  @Test func namesSayWhatThingsAre() throws {
    let declaration = /(?:struct|class|enum|actor|protocol|typealias) (\w+)/
    for source in try Self.targetSources() {
      for (number, line) in source.lines.enumerated() {
        guard Self.bannedWords.contains(where: { line.mentions($0) }),
          let match = line.firstMatch(of: declaration)
        else { continue }
        let name = String(match.output.1)
        let words = name.matches(of: /[A-Z][a-z]+/).map { String($0.output) }
        for word in words where Self.bannedWords.contains(word) {
          // There, the word is the product's term for a named cluster connection.
          if word == "Context", source.path.hasPrefix("configsync/Contexts/") { continue }
          Issue.record("\(source.path):\(number + 1) names a type \(name)")
        }
      }
    }
  }

  @Test func nothingUnfinishedIsLeftBehind() throws {
    let marks = ["TO" + "DO", "FIX" + "ME", "XX" + "X", "fatalError(\"not "]
    for folder in ["Sources", "Tests"] {
      for source in try Self.sources(in: folder) {
        for (number, line) in source.lines.enumerated() {
          for mark in marks where line.mentions(mark) {
            Issue.record("\(folder)/\(source.path):\(number + 1) holds '\(mark)'")
          }
        }
      }
    }
  }

  /// A comment that begins with such a word leaves out the thing's own noun.
  @Test func docCommentsNameTheirThing() throws {
    let vague = /^ *\/\/\/ (What|Who|Whoever|Those|One|Of|Nobody|Somebody)\b/
    for folder in ["Sources", "Tests"] {
      for source in try Self.sources(in: folder) {
        for (number, line) in source.lines.enumerated()
        where line.mentions("/// ") && line.prefixMatch(of: vague) != nil {
          let isFirst =
            number == 0
            || !source.lines[number - 1].drop { $0 == " " }.hasPrefix("///")
          #expect(!isFirst, "\(folder)/\(source.path):\(number + 1): \(line)")
        }
      }
    }
  }

  @Test func uncheckedSendabilityIsExplained() throws {
    for source in try Self.targetSources() {
      for (number, line) in source.lines.enumerated() where line.mentions("@unchecked Sendable") {
        let before = source.lines[max(0, number - 2)..<number]
        #expect(
          before.contains { $0.contains("//") },
          "\(source.path):\(number + 1) doesn't say what guards the state")
      }
    }
  }
}

extension String {
  /// Searches bytes, which is far faster than a regex or a comparison of characters.
  fileprivate func mentions(_ words: String...) -> Bool {
    words.contains { strstr(self, $0) != nil }
  }
}
