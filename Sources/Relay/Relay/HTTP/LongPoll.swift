import ConfigSyncClient
import EtcdAPI
import NIOHTTP1
import RecordModel
import RelayCore
import Store

/// A read over HTTP that may wait for a change, and that never takes a client back. Each API renders its own responses.
protocol LongPoll {
  var resource: ConfigResource { get }
  var ticket: PollBoard.Ticket { get }
  var arrival: ContinuousClock.Instant { get }
  var wait: Duration { get }
  /// The key or prefix that is read.
  var subject: String { get }

  /// Compares the replica with the client's version.
  mutating func look(with contact: Delivery.Contact) async throws(ConfigProblem) -> PollStep
}

enum PollStep {
  case respond(ConfigResource.Response)
  /// Wait for a change, and respond with this at the deadline.
  case wait(Result<ConfigResource.Response, ConfigProblem>)
  case confirm
}

extension LongPoll {
  var relay: RelayParts { resource.relay }

  /// Answers no later than an issuer's token expires, so that the client's next request has a new one.
  mutating func run(for caller: HTTPCaller) async throws(ConfigProblem) -> ConfigResource.Response {
    guard let deadline: TokenDeadline = await relay.authority.deadline(of: caller.credential) else {
      return try await run(until: nil)
    }
    let remaining: Duration = deadline.remaining
    let response: ConfigResource.Response = try await run(
      until: remaining > .zero ? .now + remaining : nil)
    // The end of a wait tells nothing new.
    guard deadline.remaining == .zero, remaining == .zero || response.status != .notModified else {
      return response
    }
    do { try await relay.authority.checkExpired(caller.credential) } catch {
      throw ConfigProblem(error)
    }
    return response
  }

  private mutating func run(until limit: ContinuousClock.Instant?) async throws(ConfigProblem)
    -> ConfigResource.Response
  {
    var outcome: Result<ConfigResource.Response, ConfigProblem> = .success(
      .init(status: .notModified))
    var wasOnline: Bool = false
    let firstRevision: Revision = relay.keeper.applied
    for await _ in ticket.wakes {
      let contact: Delivery.Contact = relay.keeper.contact(since: arrival)
      // A new version needs a confirmation anyway. Getting it first saves choosing the version twice.
      let expectsChange: Bool =
        wasOnline && .now < arrival + wait && relay.keeper.applied != firstRevision
      var step: PollStep =
        expectsChange && contact == .online ? .confirm : try await look(with: contact)
      if case .confirm = step {
        let isConfirmed: Bool = (try? await relay.keeper.confirmed()) != nil
        step = try await look(with: isConfirmed ? .confirmed : .offline)
      }
      if case .respond(let response) = step { return response }
      if case .wait(let latest) = step { outcome = latest }
      // A client learns of an outage at once, since it may have another relay.
      let end: ContinuousClock.Instant = min(arrival + wait, limit ?? arrival + wait)
      guard .now < end, relay.keeper.isOnline || !wasOnline else { break }
      wasOnline = relay.keeper.isOnline
      resource.polls.wake(ticket, at: end)
    }
    return try outcome.get()
  }

  func deliver(
    at revision: Int64, over held: Delivery.Held, with contact: Delivery.Contact,
    isTrial: Bool = false, _ step: () -> PollStep
  ) throws(ConfigProblem) -> PollStep {
    let isLagging: Bool =
      contact != .offline && !isTrial && relay.keeper.origin.isLagging(under: subject)
    return switch Delivery(of: revision, over: held, contact: isLagging ? .lagging : contact) {
    case .send: step()
    case .confirm: .confirm
    case .withhold where isLagging:
      .wait(.failure(ConfigProblem(.serviceUnavailable, RestoreWait.Reason.lagging.description)))
    case .withhold: throw unavailable("its version may be older than the client's")
    }
  }

  func unavailable(_ reason: String) -> ConfigProblem {
    ConfigProblem(
      .serviceUnavailable, "the relay is out of sync, and \(reason): \(relay.keeper.problem)")
  }
}
