// The file `retention` in a data directory: the line `retention 1`, then one line `SECONDS REVISION`
// per sample, oldest first, then the line `crc HEX`. Seconds count from 1970 and are rounded up.

import Logging
import RaftLog
import Store

/// The samples of a `CompactionSchedule` on disk, so that a restart does not reset the retention period.
///
/// Losing the file only postpones compaction, so failures are logged and don't stop the member.
struct RetentionFile: Sendable {
  private static let name: String = "retention"
  private static let header: String = "retention 1\n"

  let directory: String
  let disk: any Disk
  let logger: Logger

  /// Returns the saved samples; none if the file is missing or corrupt.
  func read() -> [CompactionSchedule.Sample] {
    do {
      guard let text: String = try disk.text(of: RetentionFile.name, in: directory) else {
        return []
      }
      let samples: [CompactionSchedule.Sample] = text.split(separator: "\n").compactMap { line in
        let numbers: [Int64] = line.split(separator: " ").compactMap { Int64($0) }
        guard numbers.count == 2, numbers[1] >= 0 else { return nil }
        return CompactionSchedule.Sample(time: .seconds(numbers[0]), revision: Revision(numbers[1]))
      }
      if text == RetentionFile.text(of: samples) { return samples }
      logger.warning("the retention file is corrupt; the retention period starts again")
    } catch {
      logger.warning("can't read the retention file", metadata: ["error": "\(error)"])
    }
    return []
  }

  func write(_ samples: [CompactionSchedule.Sample]) {
    do {
      try disk.replace(RetentionFile.name, in: directory, with: RetentionFile.text(of: samples))
    } catch {
      logger.warning("can't write the retention file", metadata: ["error": "\(error)"])
    }
  }

  private static func text(of samples: [CompactionSchedule.Sample]) -> String {
    let lines: [String] = samples.map { sample in
      let time: (seconds: Int64, attoseconds: Int64) = sample.time.components
      return "\(time.seconds + time.attoseconds.signum()) \(sample.revision.rawValue)\n"
    }
    return withChecksum(header + lines.joined())
  }
}
