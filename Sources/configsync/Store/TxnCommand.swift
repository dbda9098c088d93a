import Administration
import ArgumentParser
import ConfigSyncClient
import Foundation

struct TxnCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "txn", abstract: "Run a conditional transaction.",
    discussion: """
      Like 'etcdctl txn', reads three sections separated by blank lines: the conditions, the \
      operations to run if all conditions are true, and the operations to run otherwise. The \
      operations are applied in a single revision.

      Exits with 1 if a condition is false.

      Example:
        configsync txn <<'END'
        mod("/scratch/note") = "0"

        put /scratch/note hello

        get /scratch/note
        END
      """)

  private struct Answer: Encodable {
    struct Item: Encodable {
      var key: String
      var value: PrintedValue
      var modRevision: Int64
    }
    struct Result: Encodable {
      var deleted: Int64?
      var items: [Item]?

      init(_ outcome: ClientOperationResult) {
        switch outcome {
        case .put: break
        case .deleted(let count): deleted = count
        case .items(let found):
          items = found.map { item in
            Item(
              key: String(decoding: item.key, as: UTF8.self), value: PrintedValue(read: item.value),
              modRevision: item.modRevision)
          }
        }
      }
    }
    var succeeded: Bool
    var results: [Result]
  }

  @Argument(help: "The file to read, or - for standard input.")
  var file = "-"
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let script: TransactionScript
    do {
      script = try TransactionScript(try text())
    } catch let problem as TransactionScript.Problem {
      throw CommandFailure(
        .unknown, "\(file == "-" ? "standard input" : file), \(problem)")
    }
    for operation in script.success + script.failure {
      switch operation {
      case .put(let key, _): try refuseReserved(.key(key))
      case .delete(let range): try refuseReserved(range)
      case .get: break
      }
    }
    let result = try await cluster.withClient { client in
      try await client.transact(
        if: script.compares, then: script.success, else: script.failure)
    }
    try form.show(
      Answer(succeeded: result.succeeded, results: result.results.map(Answer.Result.init))
    ) {
      print(result.succeeded ? "SUCCESS" : "FAILURE")
      for outcome in result.results {
        print("")
        switch outcome {
        case .put: print("OK")
        case .deleted(let count): print("\(count) deleted")
        case .items(let items):
          for item in items { print("\(printableLine(item.key)) = \(printable(item.value))") }
        }
      }
    }
    if !result.succeeded { throw CommandFailure(.no, "") }
  }

  private func text() throws -> String {
    guard file != "-" else {
      return String(decoding: FileHandle.standardInput.readDataToEndOfFile(), as: UTF8.self)
    }
    do {
      return try String(contentsOfFile: file, encoding: .utf8)
    } catch {
      throw CommandFailure(.unknown, "\(file) can't be read: \(error.localizedDescription)")
    }
  }
}
