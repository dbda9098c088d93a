import RecordModel
import Testing

@testable import Reconciler

struct CompileAheadTests {
  private func replay(_ source: ScriptedSource, compilesAhead: Bool) async throws -> (
    report: ReconcileReport, content: [String: String]
  ) {
    let target: ModelTarget = ModelTarget()
    var options: ReconcileOptions = ReconcileOptions(history: .full)
    options.compilesAhead = compilesAhead
    let report: ReconcileReport = try await reconciler(source, target).run(options)
    return (report, target.content)
  }

  @Test func validAndInvalidCommitsGetTheSameVerdicts() async throws {
    var source: ScriptedSource = ScriptedSource()
    for number in 0..<30 {
      let broken: String = number % 4 == 2 ? "z: [\n" : ""
      _ = source.commit(["a.yaml": "x: \(number)\n" + broken, "b.yaml": "y: \(number / 3)\n"])
    }
    let ahead = try await replay(source, compilesAhead: true)
    let plain = try await replay(source, compilesAhead: false)
    #expect(ahead.report.applied == 23 && ahead.report.refused == 7)
    #expect(ahead.report.revisions == plain.report.revisions)
    #expect(ahead.content == ["/a/x": "29", "/b/y": "9"])
  }
}
