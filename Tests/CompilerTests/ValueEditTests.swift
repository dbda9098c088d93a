import ConfigModel
import TestSupport
import Testing

@testable import Compiler

struct ValueEditTests {
  private static func part(_ yaml: String) throws -> ValuePart? {
    let tree = SourceTree(contents: [
      "configsync.yaml": Array("apiVersion: configsync/v1\nencode: document\n".utf8),
      "a.yaml": Array("x: \(yaml)\n".utf8),
    ])
    return try #require(compileValues(tree).keySpace).part(at: ConfigPath(key: "/a"))
  }

  @Test(
    arguments: [
      ("1", "2", "2", [.present]), ("1", "2", "1", [.undone]), ("1", "2", "3", [.conflicting]),
      ("{a: 1, b: 1}", "{a: 2, b: 2}", "{a: 1, b: 2}", [.undone, .present]),
      ("[a]", "[b]", "[c]", [.conflicting]), ("[a]", "[a, b]", "[a, c]", [.undone]),
      ("[a, b]", "[b]", "[b, a]", [.undone]), ("[a]", "[a, b]", "[b, a]", [.present]),
      ("[a, b]", "[b, a]", "[b, a, c]", [.present]), ("[a, b]", "[b, a]", "[c, a, b]", [.undone]),
      // The new item has the harmful value, and the edited one doesn't.
      ("[{p: a, t: 30}]", "[{p: a, t: 1}]", "[{p: b, t: 1}, {p: a, t: 30}]", [.undone]),
      ("[{p: a, t: 30}]", "[{p: a, t: 1}]", "[{p: b, t: 30}, {p: a, t: 1}]", [.present]),
      ("[{p: a, t: 30}]", "[{p: a, t: 1}]", "[{p: renamed, t: 1}]", [.present]),
      (
        "[{p: a, t: 30}, {p: b, t: 30}]", "[{p: a, t: 1}, {p: b, t: 30}]", "[{p: b, t: 30}]",
        [.conflicting]
      ),
      ("1", "[1]", "[1, 2]", [.present]), ("1", "[1]", "[2]", [.conflicting]),
      (#""a\nb\n""#, #""a\nc\n""#, #""a\r\nc\r\n""#, [.present]),
      (#""a\n""#, #""a\nb\n""#, #""a\n  b\n""#, [.conflicting]),
      (#""a\nc\n""#, #""a\nb\nc\n""#, #""b\na\nc\n""#, [.present]),
      // The same line in a new section doesn't restore the removed one.
      (#""[a]\nt=30\n""#, #""[a]\n""#, #""[a]\n[b]\nt=30\n""#, [.present]),
      (#"'{"a":1,"b":1}'"#, #"'{"a":2,"b":1}'"#, #"'{"a":2,"b":2}'"#, [.present]),
    ] as [(String, String, String, [ValueEdit.Status])])
  func eachPartHasItsOwnStatus(
    old: String, new: String, later: String, expected: [ValueEdit.Status]
  ) throws {
    let edit = try ValueEdit(from: Self.part(old), to: Self.part(new))
    #expect(edit.statuses(in: try Self.part(later)) == expected)
  }

  /// Edits one route of a table, and then keeps, undoes or replaces that edit among edits of other routes and fields.
  @Test(.integration, arguments: RouteTable.Format.allCases, 1...8 as ClosedRange<UInt64>)
  func anUnrelatedEditNeverChangesTheAnswer(format: RouteTable.Format, seed: UInt64) {
    var random = SeededRandomNumbers(seed: seed)
    for round in 0..<60 {
      let old = RouteTable(using: &random)
      let subject: Int = Int.random(in: old.routes.indices, using: &random)
      var new: RouteTable = old
      var third: RouteTable? = old
      switch round % 3 {
      case 0:
        new.routes[subject].timeout = 1
        third?.routes[subject].timeout = 2
      case 1:
        new.routes.insert(RouteTable.Route(name: "added", timeout: 30), at: subject)
        third = nil
      default:
        new.routes.remove(at: subject)
        third = nil
      }
      let edit = ValueEdit(from: old.value(as: format), to: new.value(as: format))
      for case (let start?, let status) in [(new, .present), (old, .undone), (third, .conflicting)]
        as [(RouteTable?, ValueEdit.Status)]
      {
        var later: RouteTable = start
        for step in 0..<4 {
          let found = Set(edit.statuses(in: later.value(as: format)))
          // In a text, a line that may be the edited one or an equal one elsewhere counts as not undone. Sections have
          // equal lines, and any new line above a restored one may be the heading of another section.
          let isRemoval: Bool = round % 3 == 2
          let isAmbiguous: Bool =
            step > 0
            && (format == .sections && (status != .present || isRemoval)
              || format == .lines && isRemoval && status == .undone)
          let isCautious: Bool = status != .present || found.contains(.present)
          #expect(
            isAmbiguous ? isCautious : found == [status],
            "round \(round): \(old.routes) → \(new.routes), in \(later.routes)")
          later.editOthers(than: old.routes[subject].name, number: step, as: format, using: &random)
        }
      }
    }
  }
}

/// A table whose rows have many equal values, as a list, a map or a text.
struct RouteTable {
  enum Format: CaseIterable { case list, map, lines, sections }

  struct Route {
    let name: String
    var timeout: Int
    var build: Int = 100
  }

  var routes: [Route]

  init(using random: inout SeededRandomNumbers) {
    routes = (0..<Int.random(in: 2...6, using: &random)).map {
      Route(name: "route\($0)", timeout: 30)
    }
  }

  /// Adds, removes, edits or moves another route, or edits another field of the subject.
  mutating func editOthers(
    than subject: String, number: Int, as format: Format, using random: inout SeededRandomNumbers
  ) {
    let others: [Int] = routes.indices.filter { ![subject, "added"].contains(routes[$0].name) }
    let timeout: Int = Bool.random(using: &random) ? 30 : 1
    let place: Int = Int.random(in: 0...routes.count, using: &random)
    guard let other: Int = others.randomElement(using: &random) else { return }
    switch Int.random(in: 0..<5, using: &random) {
    case 0: routes.insert(Route(name: "new\(number)", timeout: timeout), at: place)
    case 1: routes.remove(at: other)
    case 2: routes[other].timeout = timeout
    case 3 where format == .list:
      let moved: Route = routes.remove(at: other)
      routes.insert(moved, at: min(place, routes.count))
    default:
      // An added or removed route is edited as a whole, so its fields are not unrelated.
      let edited: Int? = routes.firstIndex { $0.name == subject && $0.timeout != 30 }
      routes[edited ?? other].build += 1
    }
  }

  func value(as format: Format) -> ValuePart {
    let documents: [ValuePart] = routes.map { route in
      .map([
        Array("path".utf8): .text(Array(route.name.utf8)),
        Array("timeout".utf8): .scalar(Array("\(route.timeout)".utf8)),
        Array("build".utf8): .scalar(Array("\(route.build)".utf8)),
      ])
    }
    switch format {
    case .list: return .list(documents)
    case .map:
      return .map(
        Dictionary(uniqueKeysWithValues: zip(routes.map { Array($0.name.utf8) }, documents)))
    case .lines:
      return .text(
        Array(
          routes.map { "\($0.name).timeout = \($0.timeout)\n\($0.name).build = \($0.build)\n" }
            .joined().utf8))
    case .sections:
      return .text(
        Array(
          routes.map { "[\($0.name)]\ntimeout = \($0.timeout)\nbuild = \($0.build)\n" }.joined()
            .utf8))
    }
  }
}
