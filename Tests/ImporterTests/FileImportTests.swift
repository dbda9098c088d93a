import Compiler
import ConfigModel
import Foundation
import TestSupport
import Testing

@testable import Importer

@Suite(.onSeparateThreads) struct FileImportTests {
  private let directory: TemporaryFolder

  init() throws { directory = try TemporaryFolder() }

  private func write(_ path: String, _ content: Data = Data("A=1\n".utf8)) throws {
    let url: URL = URL(fileURLWithPath: directory.path + "/" + path)
    try FileManager.default.createDirectory(
      at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
    try content.write(to: url)
  }

  private func imported(including paths: [String] = []) throws -> ImportedRepository {
    try ImportedRepository(folder: directory.path, including: paths, below: .root)
  }

  private func keys(of repository: ImportedRepository) throws -> [String] {
    var repository: ImportedRepository = repository
    return try #require(repository.compiled(name: "test").keySpace).items.map {
      "\($0.key)=\(String(decoding: $0.value.value, as: UTF8.self))"
    }
  }

  @Test(arguments: [
    ".env.Backup", ".env.prod.old", ".env.dist.local", ".env.bak2", ".env.2025-01-31",
    ".env.local~",
    "example.env", "sample-api.env", "app.template.properties", "app_old_2.env", "app - Copy.env",
    "app (1).env", ".env.dpkg-dist", ".env.bak-20250131",
  ]) func samplesAndBackupsAreRecognized(_ name: String) {
    #expect(ImportedName.isCopy(name))
  }

  @Test(arguments: [
    ".env", ".env.local", ".env.distribution", "threshold.env", "backup-service.env", "node2.env",
    "templates.properties", "example2go-api.env", "messages_de.properties",
  ]) func otherNamesAreNot(_ name: String) {
    #expect(!ImportedName.isCopy(name))
  }

  @Test func everythingThatIsNotImportedIsNamed() throws {
    for path in [
      ".env", ".env.old", ".env.keys", "a\nb.env", "app.env.bak", "node_modules/a/b/.env",
      "dist/a.js",
      "py/pyvenv.cfg", "py/a.env", ".config/b.env", "my.ini", "README",
    ] {
      try write(path)
    }
    try FileManager.default.createSymbolicLink(
      atPath: directory.path + "/loop", withDestinationPath: ".")
    try FileManager.default.createSymbolicLink(
      atPath: directory.path + "/l.env", withDestinationPath: ".env")
    let repository: ImportedRepository = try imported()
    #expect(try keys(of: repository) == ["/A=1"])
    #expect(
      repository.omissions.map(\.name) == [
        ".env.old", "a\nb.env", "l.env", "loop", "node_modules/", "py/",
      ])
    #expect(
      repository.skipped.map(\.name) == [".config/", ".env.keys", "app.env.bak", "dist/", "my.ini"])
    #expect(
      try keys(of: imported(including: ["./.config/", ".env.old", "l.env", "my.ini"]))
        == ["/A=1", "/config/b/A=1", "/l/A=1", "/my/A=1", "/old/A=1"])
    #expect(throws: ImportError.self) { try imported(including: ["missing.env"]) }
  }

  @Test(arguments: [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian])
  func unicodeIsConverted(_ encoding: String.Encoding) throws {
    try write("a.env", #require("\u{feff}A=ü\r\n".data(using: encoding)))
    #expect(try keys(of: imported()) == ["/a/A=ü"])
  }

  @Test func theLastDuplicateWinsWithAWarningThatQuotesNothing() throws {
    try write(".env", Data("canary=1\ncanary=2\n".utf8))
    var repository: ImportedRepository = try imported()
    let warnings: [Diagnostic] = repository.compiled(name: "test").diagnostics
    #expect(try keys(of: repository) == ["/canary=2"])
    #expect(
      warnings.map(repository.summary) == [
        "config/_.env:2 (from .env): key.duplicate: the name is set more than once; its last value is imported"
      ])
  }

  @Test func aLargeFileIsRefusedByItsSize() throws {
    try write("a.env")
    #expect(truncate(directory.path + "/a.env", 1 << 32) == 0)
    let error: ImportError? = #expect(throws: ImportError.self) { try imported() }
    #expect(error?.description.contains("16 MiB") == true)
  }

  @Test func deepDirectoriesAreRefused() throws {
    try write(String(repeating: "a/", count: ImportLimits.depth) + "a.env")
    #expect(try keys(of: imported()).count == 1)
    try write(String(repeating: "a/", count: ImportLimits.depth + 1) + "a.env")
    #expect(throws: ImportError.self) { try imported() }
  }

  @Test func tooManyKeysAreRefusedBeforeParsing() throws {
    try write("a.env", Data(String(repeating: "!\n", count: ImportLimits.keys + 1).utf8))
    let lines: ImportError? = #expect(throws: ImportError.self) { try imported() }
    #expect(lines?.description.contains("1000000 lines") == true)
    let export: ImportError? = #expect(throws: ImportError.self) {
      try ImportedRepository(
        consulExport: Array(repeating: UInt8(ascii: "{"), count: ImportLimits.keys + 1),
        below: .root)
    }
    #expect(export?.description.contains("1000000 keys") == true)
  }

  @Test func aKeyThatIsTooLongIsLeftOut() {
    let key: [UInt8] = Array(String(repeating: "/a", count: 100_000).utf8)
    let repository: ImportedRepository = ImportedRepository([(key, [])], below: .root)
    #expect(repository.omissions.map(\.reason) == ["its name has more than 4096 bytes"])
  }
}
