import Foundation
import HostSystem
import Reconciler

/// Reads and writes a plan as a JSON file.
enum PlanFile {
  private static let maximumBytes = 1 << 30

  static func write(_ plan: ReconcilePlan, to path: String) throws {
    do {
      let encoder = JSONEncoder()
      encoder.outputFormatting = [.sortedKeys]
      // The plan holds values. The file is created with mode 0600, so that no other user can ever
      // read it.
      try StagedFile(Array(try encoder.encode(plan)), for: path, .ownerOnly).commit()
    } catch let problem as FileProblem {
      throw CommandFailure(.unknown, "\(problem)")
    } catch {
      throw CommandFailure(.unknown, "can't write '\(path)': \(error.localizedDescription)")
    }
  }

  static func read(_ path: String) throws -> ReconcilePlan {
    let size = (try? FileManager.default.attributesOfItem(atPath: path)[.size] as? Int) ?? 0
    guard size <= maximumBytes, let data = FileManager.default.contents(atPath: path) else {
      throw CommandFailure(.unknown, "'\(path)' can't be read, or is not a plan file")
    }
    do {
      let plan = try JSONDecoder().decode(ReconcilePlan.self, from: data)
      guard plan.version == ReconcilePlan.currentVersion else {
        throw CommandFailure(.unknown, "'\(path)' has an unsupported plan version: \(plan.version)")
      }
      return plan
    } catch let failure as CommandFailure {
      throw failure
    } catch {
      throw CommandFailure(.unknown, "'\(path)' is not a plan file, or is corrupt")
    }
  }
}
