import Cluster
import EtcdProtos
import GRPCServer
import Store
import SwiftProtobuf

/// The service etcdserverpb.Watch: many watches on one stream.
struct WatchService: Sendable {
  let base: ServiceBase
  private let sender: WatchSender

  init(base: ServiceBase) {
    self.base = base
    sender = WatchSender { [member = base.member] revision in
      ResponseHeader(
        clusterID: member.clusterID, memberID: member.id,
        revision: revision ?? member.store.revision.rawValue, term: member.term)
    }
  }

  func register(in services: inout GRPCServices) {
    services.add("/etcdserverpb.Watch/Watch", base.streaming(serve))
  }

  private func serve(
    _ requests: AsyncStream<[UInt8]>, _ writer: GRPCResponseWriter, _ session: Session
  ) async throws {
    try base.checkVoter()
    let session = await session.pinned()
    let stream = base.member.hub.openStream(for: (try? await session.caller()) ?? .nobody)
    let user = await session.limited()
    defer {
      stream.close()
      base.shares?.end(stream, of: user)
    }
    let futures = FutureWatches(of: stream, at: base.member)
    try await withThrowingTaskGroup(of: Bool.self) { group in
      group.addTask {
        try await futures.run()
        return false
      }
      // On the connection's event loop, a change reaches thousands of streams without a thread switch for each.
      group.addTask(executorPreference: writer.executor) {
        try await sender.deliver(
          from: stream, of: session.call, to: writer, through: WatchPermits(session: session))
        try await session.checkNotLockedOut()
        return true
      }
      group.addTask {
        // If a client ends its side of the stream, its watches go on, as with etcd.
        for await bytes in requests {
          guard stream.waiting < WatchLimits.pendingDeliveries else {
            throw GRPCStatus.tooManyPending
          }
          try await take(bytes, on: stream, session, of: user, noting: futures)
        }
        return false
      }
      group.addTask {
        while !Task.isCancelled {
          // If the sleep is cancelled, the loop ends after this turn.
          try? await Task.sleep(for: base.options.progressInterval)
          stream.tellProgress()
        }
        return false
      }
      // An error on either side ends the stream, so that no client waits on one that is dead.
      do {
        while let isOver = try await group.next() {
          if isOver { group.cancelAll() }
        }
      } catch {
        stream.close()
        group.cancelAll()
        throw error
      }
    }
  }

  private func take(
    _ bytes: [UInt8], on stream: WatchStream, _ session: Session, of user: String,
    noting futures: FutureWatches
  ) async throws {
    let request: Etcdserverpb_WatchRequest = try ServiceBase.decode(bytes)
    switch request.requestUnion {
    case .createRequest(let create):
      let wanted: WatchRequest = try await futures.adjusting(
        WatchRequest(create), options: base.options)
      try await self.create(wanted, for: create, on: stream, session, of: user)
      futures.note(wanted)
    case .cancelRequest(let cancel): stream.cancel(cancel.watchID)
    case .progressRequest: stream.requestProgress()
    case nil: break
    }
  }

  private func create(
    _ wanted: WatchRequest, for request: Etcdserverpb_WatchCreateRequest, on stream: WatchStream,
    _ session: Session,
    of user: String
  ) async throws {

    guard !wanted.range.isEmpty else { return stream.refuse(WatchRequest.emptyRange) }
    do {
      _ = try await session.reader(of: wanted.range)
    } catch {
      let name = await session.audit.user(of: session)
      session.audit.note(name, error, about: auditNames(of: request))
      return stream.refuse(await session.refusal(of: request, by: error))
    }
    let id = request.watchID == 0 ? nil : request.watchID
    do throws(GRPCStatus) {
      let id =
        if let shares = base.shares {
          try shares.addWatch(on: stream, of: user) { stream.add(wanted, id: id) }
        } else {
          stream.add(wanted, id: id)
        }
      guard id != nil else {
        return stream.refuse(WatchRequest.duplicateID)
      }
    } catch {
      stream.refuse(error.goText)
    }
  }
}
