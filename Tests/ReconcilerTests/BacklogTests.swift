import Foundation
import TestSupport
import Testing

/// Runs the transcripts in `Fixtures`. `ScriptedBranch` describes their commands.
struct BacklogTests {
  @Test(arguments: try Transcript.all(beside: #filePath).map(\.url))
  func theReconcilerDoesWhatTheTranscriptSays(url: URL) async throws {
    let transcript = try Transcript(url: url)
    let branch = ScriptedBranch()
    var outputs: [[String]] = []
    for block in transcript.blocks { outputs.append(try await branch.run(block.commands)) }
    if Script.mustUpdate { return try transcript.update(outputs) }
    for (block, output) in zip(transcript.blocks, outputs) {
      #expect(output == block.expected, "\(url.lastPathComponent):\(block.line)")
    }
  }
}
