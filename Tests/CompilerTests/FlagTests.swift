import Compiler
import ConfigModel
import Testing

/// Validation of feature flags in flagd's format.
struct FlagTests {
  private static let flag: String = #"state: ENABLED, variants: {"on": true, "off": false}"#

  private static func tree(_ files: [String: String], settings: String = "") -> SourceTree {
    var files: [String: String] = files
    files["configsync.yaml"] = "apiVersion: configsync/v1\nnulls: keep\n" + settings
    return SourceTree(
      files.map { path, content in
        SourceTree.File(path: path, objectID: content, byteCount: content.utf8.count) {
          Array(content.utf8)
        }
      })
  }

  private static func messages(_ files: [String: String], settings: String = "") -> [String] {
    compile(tree(files, settings: settings)).diagnostics.map { "\($0.span.file): \($0.message)" }
  }

  private static func file(rule: String) -> String { "flags: {x: {\(flag), targeting: \(rule)}}\n" }

  @Test(arguments: [
    ("{if: [{$ref: staff}, 'on']}", "refers to the evaluator 'staff', which is not defined"),
    ("{if: [true, 'on', of]}", "has no variant 'of', which its rule returns"),
    ("{if: [true, {if: [true, maybe]}]}", "has no variant 'maybe', which its rule returns"),
    ("{fractional: [['on', 1], [half, 1]]}", "has no variant 'half', which its rule returns"),
    ("{fractional: [['on', 0.5]]}", "has a malformed bucket in 'fractional'"),
    ("{fractional: [{var: id}]}", "has no buckets in 'fractional'"),
    ("{'==': [{var: a}, 1]}", "has no variant 'true', which this condition can return"),
    ("{and: [{'!': 1}, 'on']}", "has no variant 'false', which this condition can return"),
    ("{if: [true, ['on']]}", "has a rule that returns a list or a map"),
    ("{if: [{endswith: [a, b]}, 'on']}", "has the unknown operator 'endswith'"),
    ("{if: [{in: [a, [{vra: b}]]}, 'on']}", "has the unknown operator 'vra'"),
    ("{if: [{starts_with: [a]}, 'on']}", "has the wrong number of operands for 'starts_with'"),
    ("{if: [{sem_ver: [a, '==', b]}, 'on']}", "has the unknown version operator '=='"),
    ("{var: $flagd.time}", "reads '$flagd.time', which flagd does not define"),
    ("{if: [true, 'on'], var: a}", "has both 'if' and 'var' in one rule"),
    ("{}, defaultVariant: maybe", "has no variant 'maybe'"),
    ("{}, defaultvariant: 'on'", "has the unknown member 'defaultvariant'"),
  ])
  func aFlagThatCanNotBeEvaluatedIsRefused(rule: String, message: String) {
    let files: [String: String] = ["p/f.yaml": Self.file(rule: rule)]
    #expect(Self.messages(files) == ["p/f.yaml: the flag 'x' " + message])
    #expect(compile(Self.tree(files)).keySpace == nil)
  }

  @Test(arguments: [
    "{}", "null", "{var: color}", "{if: [{var: a}, 'on', {var: b}, 'off', null]}",
    "{fractional: [{cat: [{var: $flagd.flagKey}, a]}, ['on', {var: w}], ['off']]}",
    "{if: [{fractional: [[true, 1], [false, 9]]}, 'on']}", "{or: [{var: a}, 'on']}",
    "{if: [false, a, {ends_with: [{var: v}, 1]}, b, {sem_ver: [{var: v}, '=', 1.2.3.4]}, c]}",
    "{if: [{in: [{var: a}, [{x: 1, y: 2}]]}, 'on']}",
    "{}, description: A banner, defaultVariant: null",
  ])
  func aValidFlagIsAccepted(rule: String) {
    #expect(Self.messages(["p/f.yaml": Self.file(rule: rule)]) == [])
  }

  @Test(arguments: [
    "flags: [-O2, -g]", "flags: {beta: true}", "flags: {a: {state: TX, variants: {b: 1}}}",
    "flags: {a: {state: ENABLED, targeting: {country: de}}}",
    "flags: {a: {variants: {b: 1}, defaultVariant: c}}",
  ])
  func anOrdinaryFileMayHaveFlags(content: String) {
    #expect(Self.messages(["p/f.yaml": content]) == [])
  }

  @Test(arguments: ["leaf", "document", "raw"]) func everyEncodingIsValidated(encoding: String) {
    let broken: String =
      #"{"flags": {"x": {"state": "ENABLED", "variants": {"a": 1}, "defaultVariant": "b"}}}"#
    let declared: String =
      #"{"$schema": "https://flagd.dev/schema/v0/flags.json", "flags": {"x": {"state": "ENABLED"}}}"#
    for content in [broken, declared] {
      let tree: SourceTree = Self.tree(["p/f.json": content], settings: "encode: \(encoding)")
      #expect(compile(tree).diagnostics.map(\.code) == [.flagInvalid])
      #expect(compile(tree).keySpace == nil)
      #expect(
        compileValues(tree).keySpace != nil,
        "such a commit may be live, and is compared with its fix")
    }
    let unchecked: String = "files: [{match: p/*, encode: \(encoding), checkFlags: false}]"
    #expect(Self.messages(["p/f.json": broken], settings: unchecked) == [])
  }

  @Test func aRuleThatLayersHaveMergedIsRefused() {
    func diagnostics(_ rule: String) -> [Diagnostic] {
      let files: [String: String] = [
        "base/f.yaml": Self.file(rule: "{fractional: [['on', 1]]}"),
        "p/f.yaml": "flags: {x: {targeting: \(rule)}}",
      ]
      return compile(Self.tree(files, settings: "layers: {p: [base]}")).diagnostics
    }
    let found: [Diagnostic] = diagnostics("{if: [true, 'off']}")
    #expect(found.map(\.span.file) == ["p/f.yaml"])
    #expect(found.first?.related.map(\.span.file) == ["base/f.yaml"])
    #expect(found.first?.hint?.contains("add 'fractional: null'") == true)
    #expect(diagnostics("{if: [true, 'off'], fractional: null}") == [])
  }

  @Test func referencesAreResolvedFirst() {
    let file: String =
      "flags: {x: {state: '${/v/state}', variants: {a: 1}, defaultVariant: '${/v/name}'}}"
    #expect(Self.messages(["p/f.yaml": file, "v.yaml": "{state: ENABLED, name: a}"]) == [])
    #expect(
      Self.messages(["p/f.yaml": file, "v.yaml": "{state: ENABLED, name: b}"])
        == ["p/f.yaml: the flag 'x' has no variant 'b'"])
  }

  @Test func evaluatorsAreSharedWithinANamespaceAndFollowedByTheCache() {
    let user: [String: String] = ["p/f.yaml": Self.file(rule: "{if: [{$ref: staff}, 'on']}")]
    let shared: String = "{flags: {}, $evaluators: {staff: {var: staff}}}"
    let cache: CompileCache = CompileCache()
    for (path, isValid) in [("p/e.yaml", true), ("q/e.yaml", false), ("p/sub/e.yaml", true)] {
      let tree: SourceTree = Self.tree(user.merging([path: shared]) { $1 })
      #expect(
        compile(tree, cache: cache).diagnostics.map(\.code) == (isValid ? [] : [.flagInvalid]))
    }
  }

  @Test func anEvaluatorOutsideTheDirectoryIsAWarning() {
    let files: [String: String] = [
      "p/flags/f.yaml": Self.file(rule: "{if: [{$ref: staff}, 'on']}"),
      "p/shared.yaml": "{flags: {}, $evaluators: {staff: {var: staff}}}",
    ]
    let found: [Diagnostic] = compile(Self.tree(files)).diagnostics
    #expect(found.map(\.severity) == [.warning])
    #expect(found.first?.message.contains("prefix includes '/p/shared'") == true)
  }

  @Test func evaluatorsThatDoubleAreRefused() {
    let evaluators: [String] = (0..<60).map {
      "e\($0): {or: [{$ref: e\($0 + 1)}, {$ref: e\($0 + 1)}]}, "
    }
    let file: String =
      Self.file(rule: "{if: [{$ref: e0}, 'on']}")
      + "$evaluators: {\(evaluators.joined())e60: {var: a}}"
    #expect(
      Self.messages(["p/f.yaml": file])
        == ["p/f.yaml: the flags have more than 4193280 bytes after evaluators are expanded"])
  }

  @Test func aNameIsUniqueOnlyWithinItsSet() {
    let file: String = Self.file(rule: "{}")
    let same: Compilation = compile(Self.tree(["p/a.yaml": file, "p/b.yaml": file]))
    #expect(same.diagnostics.map(\.code) == [.flagDuplicate] && same.keySpace != nil)
    #expect(Self.messages(["p/a.yaml": file, "p/b.yaml": file + "metadata: {flagSetId: b}"]) == [])
    #expect(Self.messages(["p/a.yaml": file, "q/a.yaml": file]) == [])
  }
}
