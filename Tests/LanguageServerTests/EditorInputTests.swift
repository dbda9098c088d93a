import Compiler
import Foundation
import TestSupport
import Testing

@testable import LanguageServer

/// Unusual URIs, clones and texts.
struct EditorInputTests {
  private static let files: [String: String] = [
    "configsync.yaml": "apiVersion: configsync/v1", "é.yaml": "a: [",
  ]

  private func open(_ uri: String, in editor: TestEditor, text: String = "a: [") async throws
    -> String?
  {
    try await editor.send(
      "textDocument/didOpen", ["textDocument": ["uri": uri, "version": 1, "text": text]]
    ).map { String(decoding: $0, as: UTF8.self) }
  }

  @Test(arguments: [
    ("file:///a%20b/[c]/é.yaml", "/a b/[c]/é.yaml"), ("file:/%c3%a9%5B", "/é["),
    ("FILE://localhost/a/./b/../c d#e", "/a/c d"), ("file:///100%/%25", "/100%/%"),
    ("file://host/a", nil), ("git:/a", nil), ("file:a", nil), ("file:///a%00", nil),
    ("file:///a/%2e%2e%2fb", nil), ("file:///%ff", nil),
  ])
  func aPathIsDecodedHoweverMuchIsEscaped(uri: String, path: String?) {
    #expect(OpenDocument(uri: uri, version: 1, revision: 1)?.path == path)
  }

  @Test(arguments: ["%c3%a9.yaml", "é.yaml"])
  func aClosedFileKeepsItsDiagnosticsUnderEverySpelling(name: String) async throws {
    let editor = try await TestEditor(Self.files)
    let uri = editor.uri("x").dropLast() + name
    _ = try await open(String(uri), in: editor)
    _ = await editor.diagnostics()
    try await editor.send("textDocument/didClose", ["textDocument": ["uri": String(uri)]])
    #expect(await editor.session.diagnostics().map(\.diagnostics.count) == [0, 1])
  }

  @Test(arguments: [("configsync.yaml", 1), ("other.yaml", 0)])
  func aSourceThatCannotBeOpenedIsReportedOnce(file: String, count: Int) async throws {
    let editor = try await TestEditor([file: "apiVersion: configsync/v1", "a/b.yaml": "a: 1"])
    try editor.repository.run("config", "core.repositoryFormatVersion", "9")
    for path in ["a/b.yaml", file] { try await editor.open(path, "a: [") }
    #expect(editor.session.notices().count == count)
    try await editor.notify("didSave", of: "a/b.yaml")
    #expect(editor.session.notices().isEmpty)
    try editor.repository.write([".git/config": ""])
    try await editor.notify("didSave", of: "a/b.yaml")
    #expect(await editor.diagnostics().isEmpty == (count == 0))
  }

  @Test func aFileAboveTheCompilersLimitIsTakenFromTheDisk() async throws {
    let editor = try await TestEditor(Self.files)
    let text = String(repeating: "a", count: CompilerLimits.fileBytes)
    let notice = try await open(editor.uri("b.yaml"), in: editor, text: text + "a")
    #expect(notice?.contains("exceeds the limit") == true)
    #expect(await editor.diagnostics().count == 1)
    try await editor.open("b.yaml", "a: 1")
    try await editor.change("b.yaml", [(0, 0), (0, 0)], to: text)
    #expect(editor.session.workspace.documents.isEmpty)
  }

  @Test func noControlCharacterReachesTheEditor() async throws {
    let editor = try await TestEditor([
      "configsync.yaml": "apiVersion: configsync/v1",
      ".s.json": #"{"properties": {"a": {"description": "x\u001b\u009b\u202e\r\ny"}}}"#,
      "a.yaml": "$schema: .s.json\na: 1",
    ])
    let expected = "x\u{fffd}\u{fffd}\u{fffd}\ny"
    let hover: Hover? = try await editor.ask(
      "hover", in: "a.yaml", typing: "$schema: .s.json\n‸a: 1")
    #expect(hover?.contents.value.contains(expected) == true)
    #expect(Markup(kind: .markdown).text("\u{1b}*") == "\u{fffd}\\*")
    let items: [CompletionItem]? = try await editor.ask(
      "completion", in: "a.yaml", typing: "$schema: .s.json\n‸")
    #expect(items?.compactMap(\.documentation) == [expected])
    try await editor.open("a.yaml", #"{"\e": 1, "\e": 2}"#)
    let messages = await editor.diagnostics().values.joined().map(\.message)
    #expect(!messages.isEmpty && !messages.joined().contains("\u{1b}"))
  }
}
