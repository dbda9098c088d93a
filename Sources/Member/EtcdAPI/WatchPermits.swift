import Cluster
import GRPCServer
import Store

/// The permissions of a caller for the watches of one stream. After each change of permissions they
/// are checked again, so that a caller who has lost them sees no later event.
struct WatchPermits: WatchGate {
  private let session: Session
  /// The watch that was last allowed under each id, the version of the permissions then, and the session
  /// that reveals its values. There are no more entries than watches.
  private var allowed: [WatchID: (number: UInt64, version: AuthVersion, reader: Session)] = [:]
  private var reasons: [WatchID: String] = [:]
  /// The watches that have missed an event, which was denied or could not be decrypted, until their cancellation is sent.
  private var broken: Set<WatchID> = []

  init(session: Session) { self.session = session }

  /// Returns a delivery with its values decrypted; nil if it must not be sent. If a value can't be decrypted,
  /// cancels its watch, which then hears of no later revision.
  mutating func released(_ delivery: WatchDelivery, of stream: WatchStream) async -> WatchDelivery?
  {
    guard let reader = await reader(for: delivery, of: stream) else { return nil }
    switch delivery {
    case .events(let id, let history, let origin):
      guard !broken.contains(id) else { return nil }
      do {
        return .events(id, try await reader.reveal(history), origin)
      } catch {
        broken.insert(id)
        reasons[id] = GRPCStatus(error).goText
        stream.cancel(id, number: origin.number)
        return nil
      }
    case .upToDate(let id, _): return broken.contains(id) ? nil : delivery
    case .progress: return broken.isEmpty ? delivery : nil
    case .cancelled(let id), .compacted(let id, _):
      broken.remove(id)
      return delivery
    case .created, .refused, .forwarded: return delivery
    }
  }

  func passesUnchanged(_ history: EventHistory, to id: WatchID, origin: WatchOrigin) -> Bool {
    guard !broken.contains(id), !history.hasEncryptedValues else { return false }
    let version: AuthVersion = session.member.store.auth.version
    guard version.isEnabled else { return true }
    return allowed[id].map { $0.number == origin.number && $0.version == version } ?? false
  }

  /// Returns the session that reveals a delivery. If the caller may no longer read the range of its
  /// watch, cancels the watch and returns nil.
  private mutating func reader(for delivery: WatchDelivery, of stream: WatchStream) async
    -> Session?
  {
    switch delivery {
    case .created, .refused, .progress, .upToDate, .cancelled, .forwarded: return session
    case .compacted(let id, _):
      allowed[id] = nil
      return session
    case .events(let id, _, let origin):
      let version = session.member.store.auth.version
      if !version.isEnabled { return session }
      if let last = allowed[id], last.number == origin.number, last.version == version {
        return last.reader
      }
      do {
        // This is the range of the watch that the events are for. A newer watch may have its id.
        let reader: Session = try await session.reader(of: origin.request.range)
        allowed[id] = (origin.number, version, reader)
        return reader
      } catch {
        allowed[id] = nil
        broken.insert(id)
        reasons[id] = GRPCStatus(error).goText
        stream.cancel(id, number: origin.number)
        return nil
      }
    }
  }

  /// Returns the reason why a watch was cancelled, and forgets it.
  mutating func takeReason(of id: WatchID) -> String? {
    allowed[id] = nil
    return reasons.removeValue(forKey: id)
  }
}

extension GRPCStatus {
  /// The status as a Go program prints it. etcd uses this form for the `cancel_reason` of a watch.
  var goText: String { "rpc error: code = \(code.goName) desc = \(message)" }
}

extension GRPCStatus.Code {
  fileprivate var goName: String {
    switch self {
    case .ok: "OK"
    case .cancelled: "Canceled"
    case .unknown: "Unknown"
    case .invalidArgument: "InvalidArgument"
    case .deadlineExceeded: "DeadlineExceeded"
    case .notFound: "NotFound"
    case .alreadyExists: "AlreadyExists"
    case .permissionDenied: "PermissionDenied"
    case .resourceExhausted: "ResourceExhausted"
    case .failedPrecondition: "FailedPrecondition"
    case .aborted: "Aborted"
    case .outOfRange: "OutOfRange"
    case .unimplemented: "Unimplemented"
    case .internalError: "Internal"
    case .unavailable: "Unavailable"
    case .dataLoss: "DataLoss"
    case .unauthenticated: "Unauthenticated"
    }
  }
}
