import Compiler
import RecordModel

/// Prints consumers, those that have rejected a revision first, and then each reason once.
///
/// - Parameter mostConsumers: the number of rows. JSON has all.
func printConsumers(
  _ records: [ConsumerRecord], _ style: HumanRenderer.Style, atMost mostConsumers: Int = 20
) {
  guard !records.isEmpty else { return }
  let shown = (records.filter { $0.rejected != nil } + records.filter { $0.rejected == nil })
    .prefix(mostConsumers)
  let rows = shown.map { record -> [String] in
    let revision = record.accepted.map { $0.revision > 0 ? String($0.revision) : "older" }
    return [
      record.instance, record.prefix, revision ?? "none",
      record.accepted.map { ago($0.since) } ?? "-",
      record.rejected.map { "\($0.revision), \(ago($0.since))" } ?? "-",
    ]
  }
  print()
  printTable(
    [["CONSUMER", "PREFIX", "REVISION", "SINCE", "REJECTED"]] + rows.map { $0.map(printableLine) })
  if records.count > shown.count {
    let hidden: Int = records.map(\.weight).reduce(0, +) - shown.map(\.weight).reduce(0, +)
    print("and \(hidden) more: use -o json to list all")
  }
  var told: Set<String> = []
  for record in shown {
    guard let reason = record.reason, let rejected = record.rejected, told.insert(reason).inserted
    else { continue }
    let others = records.filter { $0.reason == reason }.map(\.weight).reduce(0, +) - record.weight
    let who = printableLine(record.instance) + (others > 0 ? " and \(others) more" : "")
    print()
    print(style.red("\(who) rejected revision \(rejected.revision):"))
    print("  \(printableLine(reason))")
  }
}
