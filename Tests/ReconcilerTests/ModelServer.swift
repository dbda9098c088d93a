import RecordModel
import RelayCore

/// The place of a server in a pod, which a supervisor fills.
struct ModelServer {
  enum Kind: CaseIterable {
    case single
    /// The master follows the keys too, and its workers inherit its ID.
    case forking
    /// Only the workers follow the keys.
    case spawning
  }

  struct Process {
    let id: Int64
    let relay: Int
    let isWorker: Bool
    /// The time since which the process has the candidate.
    var since: Int64?

    var handle: String { String(id) }
  }

  let kind: Kind
  let program: String
  let prefixes: [String]
  let size: Int
  /// A worker's chance in 100 of being replaced in each round.
  let recycling: Int64
  /// The containers of a pod have the same name and draw, and each one's first process has the PID 1.
  var pod: (name: String, draw: Draw)
  var processes: [Process] = []
  var nextStart: Int64 = .min
  var lastPID: Int = 0

  var master: Process? { processes.first { !$0.isWorker } }
  var workers: [Process] { processes.filter(\.isWorker) }

  func traits(of process: Process) -> InstanceTraits {
    var traits = InstanceTraits()
    traits.program = program
    traits.parent = kind == .single ? nil : pod.name + ":1"
    traits.process = ProcessIdentity(id: process.id, isWorker: process.isWorker)
    traits.server = process.isWorker ? master?.id : nil
    return traits
  }
}
