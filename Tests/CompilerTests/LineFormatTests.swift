import ConfigModel
import TestSupport
import Testing

@testable import Compiler

/// The readers of `.env`, `.ini` and `.properties` files.
@Suite(.onSeparateThreads) struct LineFormatTests {
  private struct Outcome: Equatable {
    /// Each key without the file's name, with its value.
    var values: [String: String]
    var codes: [DiagnosticCode] = []
  }

  private func outcome(of files: [String: [UInt8]], below prefix: String) -> Outcome {
    let compilation: Compilation = compile(SourceTree(contents: files))
    var result: Outcome = Outcome(values: [:], codes: compilation.diagnostics.map(\.code))
    for (key, item) in (compilation.keySpace ?? .empty).items {
      result.values[String(key.text.trimmingPrefix(prefix))] = String(
        decoding: item.value, as: UTF8.self)
    }
    return result
  }

  private func read(bytes: [UInt8], as rule: String) -> Outcome {
    let settings: String = "apiVersion: configsync/v1\nfiles: [{match: f.x, syntax: \(rule)}]"
    return outcome(of: ["configsync.yaml": Array(settings.utf8), "f.x": bytes], below: "/f/")
  }

  private func read(_ text: String, as rule: String) -> Outcome {
    read(bytes: Array(text.utf8), as: rule)
  }

  /// Returns a tree with each text in a layer of its own, the lowest first.
  private func layered(_ texts: [String]) -> [String: [UInt8]] {
    let lower: [String] = texts.indices.dropLast().map { "layer\($0)" }
    var files: [String: [UInt8]] = [
      "configsync.yaml": Array(
        """
        apiVersion: configsync/v1
        files: [{match: "**/*.properties", syntax: properties}]
        layers: {prod: [\(lower.joined(separator: ", "))]}
        """.utf8)
    ]
    for (directory, text) in zip(lower + ["prod"], texts) {
      files["\(directory)/f.\(text.contains(": ") ? "yaml" : "properties")"] = Array(text.utf8)
    }
    return files
  }

  // MARK: - .env

  @Test(arguments: [
    [#""C:\\$U""#, #"C:\ada"#], [#""\$U""#, "$U"], [#""\\\$U""#, #"\$U"#], ["$5", "$5"],
    ["$2b$12$.x", "$2b$12$.x"], [#""${NO:-\$U}""#, "$U"], ["#fff", "#fff"], ["a #b", "a"],
    [#"'$U\\'"#, #"$U\\"#], ["\"a\\\r\nb\"", "a\\\nb"], [#""" # none"#, ""], ["$", "$"],
  ]) func envValuesNeedNoWarning(_ row: [String]) {
    #expect(read("U=ada\nA=\(row[0])\n", as: "env") == Outcome(values: ["U": "ada", "A": row[1]]))
  }

  @Test(arguments: [
    ["  # none", ""], ["\t#", ""], [" #fff", "#fff"], ["# none", "# none"], ["a\t# b", "a"],
    [#"5\$"#, "5$"], [#""C:\bin""#, #"C:\bin"#], ["\u{a0}a", "\u{a0}a"],
    [#""x\\$NO""#, "x$NO"], [#""x\\${NO}""#, "x${NO}"],
  ]) func envValuesThatProgramsDisagreeOnGetAWarning(_ row: [String]) {
    #expect(
      read("A=\(row[0])\n", as: "env") == Outcome(values: ["A": row[1]], codes: [.lineAmbiguous]))
  }

  @Test func envNamesAreThoseOfCompose() {
    #expect(
      read("export\tA[0]=1\nGRÖSSE=2\n", as: "env")
        == Outcome(values: ["A[0]": "1", "GRÖSSE": "2"]))
    #expect(read("A\u{200b}=1\n", as: "env").codes == [.envSyntax])
  }

  @Test func warningsDoNotHideAnError() {
    let text: String = (0..<300).map { "A\($0)= # none\n" }.joined() + "B=$NO\n"
    let expected: [DiagnosticCode] =
      Array(repeating: .lineAmbiguous, count: CompilerLimits.lineWarnings) + [.envSyntax]
    #expect(read(text, as: "env") == Outcome(values: [:], codes: expected))
  }

  // MARK: - .ini

  @Test(arguments: [
    ["\"x\"", "\"x\""], ["1 ; why", "1 ; why"], ["1 # why", "1 # why"], ["; why", "; why"],
    ["x \\", "x \\"], ["1\n  b = 2", "1\nb = 2"], ["x\n\n  y", "x\ny"],
  ]) func aDialectSettlesAnAmbiguousINIValue(_ row: [String]) {
    #expect(
      read("a = \(row[0])\n", as: "ini") == Outcome(values: ["a": row[1]], codes: [.lineAmbiguous]))
    let literal: String = row[0].replacing("\n  ", with: "\n")
    #expect(read("a = \(row[0])\n", as: "ini, dialect: python") == Outcome(values: ["a": literal]))
  }

  @Test func commonINILinesNeedNoDialect() {
    let text: String = "[s] ; why\nquick\n  slow # why\nc = #fff\np = a;b\nr =\n  x==1\n"
    #expect(
      read(text, as: "ini")
        == Outcome(values: [
          "s/quick": "", "s/slow": "", "s/c": "#fff", "s/p": "a;b", "s/r": "\nx==1",
        ]))
    #expect(read("a =\u{a0}1\n", as: "ini").codes == [.lineAmbiguous])
    #expect(read("!includedir /etc/mysql/conf.d/\n", as: "ini").codes == [.iniSyntax])
  }

  @Test(arguments: [
    ["php", #""x ; y" ; why"#, "x ; y"], ["php", "x;y", "x"], ["php", "x # y", "x # y"],
    ["php", #""a\"b\n""#, #"a"b\n"#], ["php", #""C:\tmp\""#, #"C:\tmp\"#],
    ["php", "\"x\r\ny\"", "x\ny"], ["php", #"'a\' "b""#, #"a\b"#],
    ["mysql", #""x # y" # why"#, "x # y"], ["mysql", "x#y", "x"], ["mysql", "x;y", "x;y"],
    ["mysql", #"'a\sb\q'"#, #"a b\q"#], ["mysql", #""a" b"#, #""a" b"#],
    ["git", #"a" ;"b ; why"#, "a ;b"], ["git", "a \\\r\n b", "a  b"], ["git", #"'a\t'"#, "'a\t'"],
  ]) func dialectsReadValuesAsTheirPrograms(_ row: [String]) {
    #expect(
      read("[s]\na = \(row[1])\n  z = 1\n", as: "ini, dialect: \(row[0])")
        == Outcome(values: ["s/a": row[2], "s/z": "1"]))
  }

  @Test func gitHasSubsectionsAndBooleans() {
    #expect(
      read("[remote \"a.b\"]\n\tmirror\n", as: "ini, dialect: git")
        == Outcome(values: ["remote/a.b/mirror": "true"]))
    for (dialect, value) in [("git", "\"x"), ("git", #"C:\x"#), ("php", "it's")] {
      #expect(read("a = \(value)\n", as: "ini, dialect: \(dialect)").codes == [.iniSyntax])
    }
  }

  // MARK: - .properties

  @Test func propertiesKeepTheirNamesInAnyOrderAndLayer() {
    var lines: [String] = [
      "a=1", "a.b=2", "a.b.c=3", "x.y=4", "x.y.z.w=5", "x.v.u=6", ".l=7", "x.=8",
    ]
    let expected: [String: String] = [
      "a": "1", "a.b": "2", "a.b.c": "3", "x/y": "4", "x/y.z.w": "5", "x/v/u": "6", ".l": "7",
      "x.": "8",
    ]
    var random: SeededRandomNumbers = SeededRandomNumbers(seed: 35)
    for _ in 0..<30 {
      lines.shuffle(using: &random)
      let whole: Outcome = read(lines.joined(separator: "\n"), as: "properties")
      #expect(whole == Outcome(values: expected, codes: Array(repeating: .keyDotted, count: 5)))
      let stale: [String] = lines.suffix(3).map { $0 + "0" }
      let texts: [String] = [lines[..<3] + stale[...], lines[3..<5], lines[5...]].map {
        $0.joined(separator: "\n")
      }
      #expect(outcome(of: layered(texts), below: "/prod/f/").values == expected, "\(texts)")
    }
  }

  @Test func propertiesMergeWithOtherFormats() {
    let files = layered(["a: {b: 0, k: 0}", "a.b=1\na.b.c=2\na.d=3", "a: {d: null}", "a.b.c=4"])
    #expect(outcome(of: files, below: "/prod/f/").values == ["a/b": "1", "a/b.c": "4", "a/k": "0"])
  }

  @Test func flatNamesDoNotNest() {
    #expect(
      read("a.b=1\na.b.c=2\n", as: "properties, names: flat")
        == Outcome(values: ["a.b": "1", "a.b.c": "2"]))
  }

  @Test func aSealedPropertyIsBoundToItsName() throws {
    let settings: Settings = try #require(readSettings(SourceTree(contents: layered(["", ""]))))
    func binding(_ file: String, _ path: [String]) -> SecretBinding {
      settings.binding(.value, file: file, path: path)
    }
    #expect(binding("f.properties", ["a", "b.c"]) == binding("f.properties", ["a", "b", "c"]))
    #expect(binding("f.yaml", ["a", "b.c"]) != binding("f.yaml", ["a", "b", "c"]))
  }

  @Test func oddPropertiesAreReported() {
    #expect(read("=1\n", as: "properties").codes == [.keyEmpty])
    #expect(read("a=1\n#---\nb=2\n#----\n", as: "properties").codes == [.lineAmbiguous])
  }

  // MARK: - All formats

  @Test(arguments: ["env", "ini", "properties"]) func duplicatesFollowTheSetting(_ syntax: String) {
    let text: String = "a=1\nb=2\na=3\n"
    #expect(read(text, as: syntax).codes == [.keyDuplicate])
    #expect(read(text, as: "\(syntax), duplicates: last") == Outcome(values: ["a": "3", "b": "2"]))
    #expect(read(text, as: "\(syntax), duplicates: list").values["a"] == #"["1","3"]"#)
  }

  @Test(arguments: ["env", "ini", "properties"]) func filesMayBeSavedInAnyUsualWay(_ syntax: String)
  {
    for text in ["\u{feff}a=ü\r\nb=2\r\n", "a=ü\rb=2\r", "a=ü\nb=2"] {
      #expect(read(text, as: syntax) == Outcome(values: ["a": "ü", "b": "2"]))
    }
    let wide: [UInt8] = "a=1\n".utf8.flatMap { [$0, 0] }
    #expect(read(bytes: [0xff, 0xfe] + wide, as: syntax).codes == [.textEncoding])
    var diagnostics: [Diagnostic] = []
    #expect(SourceText.decode(wide, file: "f", &diagnostics) == nil)
    #expect(diagnostics.first?.hint?.contains("UTF-16") == true)
  }

  @Test(arguments: [
    "env, dialect: php", "ini, dialect: perl", "ini, names: flat", "yaml, duplicates: last",
  ]) func aSettingMustFitTheSyntax(_ rule: String) {
    #expect(read("", as: rule).codes == [.configInvalid])
  }
}
