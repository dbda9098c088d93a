import EtcdAPI
import Foundation

/// The lines of an audit log and of its older files, in order. Each line has the hash of the one before.
package struct AuditTrail: Sendable {
  /// An entry as people read it.
  package struct Entry: Decodable, Sendable {
    package var time: String
    package var user: String?
    package var address: String?
    package var method: String
    package var outcome: String
    package var reason: String?
    package var revision: Int64
    package var about: [String: String]
    package var dropped: Int?
    fileprivate var previous: String
  }

  /// The place of a line that was changed, or of one behind lines that are missing.
  package struct Break: Hashable, Sendable {
    package var file: String
    package var line: Int
  }

  /// The number of entries, those after a break included.
  package private(set) var count = 0
  package private(set) var firstBreak: Break?
  /// The hash of the newest line; nil if there is none.
  package private(set) var newest: String?

  /// Reads the files of a log, the oldest first.
  ///
  /// - Parameter path: the newest file.
  /// - Throws: an error if a file can't be read.
  /// - Complexity: O(*n*) in the files.
  package init(_ path: String, _ body: (Entry) -> Void) throws {
    let older = (1...AuditLimits.files).reversed().map { "\(path).\($0)" }
      .filter { FileManager.default.fileExists(atPath: $0) }
    // The first line of all has no hash. Once the oldest file that is kept exists, that line may be gone.
    var last: String? = older.first == "\(path).\(AuditLimits.files)" ? nil : ""
    for file in older + [path] {
      let bytes = try Data(contentsOf: URL(fileURLWithPath: file), options: .mappedIfSafe)
      for (number, line) in bytes.split(separator: UInt8(ascii: "\n")).enumerated() {
        let entry = try? JSONDecoder().decode(Entry.self, from: line)
        if entry == nil || last != nil && entry?.previous != last {
          firstBreak = firstBreak ?? Break(file: file, line: number + 1)
        }
        last = AuditLog.hash(line)
        newest = last
        guard let entry else { continue }
        count += 1
        body(entry)
      }
    }
  }
}
