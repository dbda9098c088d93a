public import Foundation

/// A fixture of commands and their output, in the style of etcd-io/raft's data-driven tests.
///
/// ```
/// # a comment, kept as it is
/// a command
/// another one
/// ----
/// what both print
/// ```
///
/// Empty lines separate the blocks. A block may have comments alone. With `UPDATE_FIXTURES=1`,
/// tests write the actual output into the file instead of comparing it.
public struct Transcript: Sendable {
  public struct Block: Sendable {
    /// Comments and commands, as they stand in the file.
    public var lines: [String]
    public var expected: [String]
    /// Number of the line at which the block begins, from 1.
    public var line: Int

    public var commands: [String] { lines.filter { !$0.hasPrefix("#") } }
  }

  public let url: URL
  public private(set) var blocks: [Block] = []

  /// Returns all transcripts in the folder `Fixtures/` beside a test file.
  public static func all(beside testFile: String) throws -> [Transcript] {
    let folder = URL(fileURLWithPath: testFile).deletingLastPathComponent()
      .appendingPathComponent("Fixtures")
    return try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
      .filter { $0.hasSuffix(".txt") }
      .map { try Transcript(url: folder.appendingPathComponent($0)) }
  }

  public init(url: URL) throws {
    self.url = url
    let lines = String(decoding: try Data(contentsOf: url), as: UTF8.self)
      .components(separatedBy: "\n")
    var block: Block?
    var isOutput = false
    for (number, line) in lines.enumerated() {
      if line.isEmpty {
        if let block { blocks.append(block) }
        block = nil
        isOutput = false
        continue
      }
      if block == nil { block = Block(lines: [], expected: [], line: number + 1) }
      if line == "----" {
        isOutput = true
      } else if isOutput {
        block?.expected.append(line)
      } else {
        block?.lines.append(line)
      }
    }
    if let block { blocks.append(block) }
  }

  /// Writes the file with new outputs, one list for each block.
  public func update(_ outputs: [[String]]) throws {
    let texts = zip(blocks, outputs).map { block, output in
      var lines = block.lines
      if !block.commands.isEmpty { lines += ["----"] + output }
      return lines.map { $0 + "\n" }.joined()
    }
    try Data(texts.joined(separator: "\n").utf8).write(to: url)
  }
}
