import ConfigModel
import RecordModel

/// A place outside the store in which a reconciler's watermarks outlast its process.
package struct WatermarkStorage: Sendable {
  /// The age at which a watermark is ignored, since other reconcilers have long overtaken it.
  private static let lifetimeSeconds: Int64 = 7 * 86_400

  private let read: @Sendable (_ source: String) -> [UInt8]?
  private let write: @Sendable (_ source: String, _ content: [UInt8]) -> Void

  package init(
    read: @escaping @Sendable (String) -> [UInt8]?,
    write: @escaping @Sendable (String, [UInt8]) -> Void
  ) {
    self.read = read
    self.write = write
  }

  /// Returns nil if there is none, or if it is corrupt or has expired.
  func load(of source: String, now: Int64) -> Watermark? {
    let saved: Watermark? = read(source).flatMap { try? ReservedKeys.decode(from: $0) }
    return saved?.time ?? "" >= timestamp(secondsSince1970: max(0, now - Self.lifetimeSeconds))
      ? saved : nil
  }

  func erase(of source: String) { write(source, []) }

  /// Saves a watermark that has changed, and an unchanged one once a day.
  func save(_ watermark: Watermark, of source: String, replacing previous: Watermark?) {
    var unchanged: Watermark? = previous
    unchanged?.time = watermark.time
    let isSameDay: Bool = previous?.time.prefix { $0 != "T" } == watermark.time.prefix { $0 != "T" }
    guard unchanged != watermark || !isSameDay,
      let content: [UInt8] = try? ReservedKeys.encode(watermark)
    else { return }
    write(source, content)
  }
}
