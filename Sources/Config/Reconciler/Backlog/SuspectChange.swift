import Compiler
import RecordModel

/// The change that a rejected commit made, which a later commit may carry in another form: with another
/// type, sealed again, or beside other changes in the same document or file.
struct SuspectChange: Sendable {
  /// The scalar, the list items or the lines at each path within a value.
  private typealias Parts = [[String]: Set<[UInt8]>]

  let before: PublishedState
  var after: PublishedState

  /// Returns true if a later state still has any part of the change to a key.
  func isCarried(by later: PublishedState, in subject: MarkSubject) -> Bool {
    if later.agrees(with: after, on: subject) { return true }
    guard case .key(let path) = subject, let suspect = after.keys[path],
      let current = later.keys[path]
    else { return false }
    let old: Parts = Self.parts(of: before.keys[path])
    let new: Parts = Self.parts(of: suspect)
    guard old != new else {
      // Only a type or a secret has changed.
      guard let sealed = after.plaintexts[path], let resealed = later.plaintexts[path] else {
        return false
      }
      let first: Parts = Self.parts(of: suspect, opened: sealed)
      let second: Parts = Self.parts(of: current, opened: resealed)
      return first.allSatisfy { $0.value == new[$0.key] || $0.value == second[$0.key] }
    }
    let opened: Parts = Self.parts(of: suspect, opened: after.plaintexts[path])
    let now: Parts = Self.parts(of: current, opened: later.plaintexts[path])
    return Set(old.keys).union(new.keys).contains { name in
      guard old[name] != new[name] else { return false }
      guard let kept: Set<[UInt8]> = opened[name] else { return now[name] == nil }
      let added: Set<[UInt8]> = kept.subtracting(old[name] ?? [])
      return added.isEmpty
        ? !(old[name] ?? []).subtracting(kept).isSubset(of: now[name] ?? [])
        : !added.isDisjoint(with: now[name] ?? [])
    }
  }

  private static func parts(of item: KeySpace.Item?, opened: Plaintext? = nil) -> Parts {
    guard let item else { return [:] }
    let bytes: [UInt8] = opened?.exposed ?? item.value
    var parts: Parts = [:]
    func add(_ value: ConfigValue, at path: [String]) {
      switch value.content {
      case .map(let members): for member in members { add(member.value, at: path + [member.key]) }
      case .sequence(let items): parts[path] = Set(items.map { $0.canonicalJSON(nulls: .kept) })
      case .string(let text): parts[path] = lines(of: Array(text.utf8))
      default: parts[path] = [value.canonicalJSON(nulls: .kept)]
      }
    }
    let isStructured: Bool = item.form != .text || bytes.first == UInt8(ascii: "{")
    guard isStructured, let value: ConfigValue = readYAML(bytes, named: "").value else {
      return [[]: lines(of: bytes)]
    }
    add(value, at: [])
    return parts
  }

  /// Returns the lines of a text, without their indentation and line endings.
  private static func lines(of text: [UInt8]) -> Set<[UInt8]> {
    let lines: [[UInt8]] = text.split { "\r\n".utf8.contains($0) }.map {
      Array($0.drop(while: " \t".utf8.contains))
    }
    return lines.count > 1 ? Set(lines.filter { !$0.isEmpty }) : [lines.first ?? []]
  }
}
