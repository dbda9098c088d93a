import GRPCCore
import HostSystem
package import Identity
import StoreModel

extension ConfigClient {
  /// Share of the timeout for which an endpoint is awaited after another has responded.
  private static let graceDivisor: Int = 12
  /// Number of grace times for which endpoints are awaited if none responds.
  private static let gracesWithoutResponse: Int = 4

  private enum Contact: Sendable {
    case ended(endpoint: Int, EndpointSearch.Outcome)
    /// The time is up for the given endpoints.
    case expired(Set<Int>)
  }

  /// Time to wait for an endpoint that lags behind the others; below a second by default.
  var graceTime: Duration { max(FailoverLimits.grace, timeout / ConfigClient.graceDivisor) }

  /// Runs `body` with a client of this one's endpoints, followed by the client URL of each member
  /// that they don't reach. This client must not be used afterwards.
  package func withAllMembers<Value: Sendable>(
    tls: TLSSettings, _ body: @Sendable (ConfigClient) async throws -> Value
  ) async throws -> Value {
    let reached: Set<UInt64> = Set(await statuses().compactMap { try? $0.status.get().member })
    // If the list of members can't be read, only the given endpoints are used.
    let listed: [ClientMember] = (try? await members()) ?? []
    let others: [String] = listed.filter { !reached.contains($0.id) }.compactMap { member in
      member.clientURLs.first { $0.hasPrefix("http://") || $0.hasPrefix("https://") }
    }.filter { url in !pool.endpoints.contains { $0.text == url } }
    let wider: ConnectionPool = try pool.adding(others.map(EndpointURL.init), tls: tls)
    defer { wider.close() }
    return try await body(ConfigClient(pool: wider, login: login, timeout: timeout))
  }

  /// Calls `body` for each endpoint that responds, one after the other, in their order.
  func each<Value: Sendable>(
    _ body: Call<Value>
  ) async -> [(endpoint: String, result: Result<Value, ClientError>)] {
    await RequestProgress.$current.withValue(nil) {
      await Login.$current.withValue(login) {
        let contacts: [Result<Connection, ClientError>] = await contactAll()
        let loginFailure: ClientError? = await logIn(at: contacts.compactMap { try? $0.get() })
        let deadline: ContinuousClock.Instant = .now + timeout
        var results: [(endpoint: String, result: Result<Value, ClientError>)] = []
        for (url, contact) in zip(pool.endpoints, contacts) {
          switch contact {
          case .failure(let failure): results.append((url.text, .failure(failure)))
          case .success(let connection):
            let result: Result<Value, ClientError> = await retryingOverload(until: deadline) {
              await query(connection, loginFailure: loginFailure, body)
            }
            results.append((url.text, result))
          }
        }
        return results
      }
    }
  }

  private func retryingOverload<Value>(
    until deadline: ContinuousClock.Instant, _ attempt: () async -> Result<Value, ClientError>
  ) async -> Result<Value, ClientError> {
    var backoff: Backoff = FailoverLimits.retryBackoff
    while true {
      let result: Result<Value, ClientError> = await attempt()
      guard case .failure(let failure) = result, failure.cause == .overloaded, .now < deadline,
        (try? await backoff.wait()) != nil
      else { return result }
    }
  }

  private func query<Value: Sendable>(
    _ connection: Connection, loginFailure: ClientError?, _ body: Call<Value>
  ) async -> Result<Value, ClientError> {
    if let loginFailure, loginFailure.kind == .refused { return .failure(loginFailure) }
    do {
      // A member reports its status without a login, which helps most when there is no quorum.
      guard loginFailure == nil else { return .success(try await body(connection)) }
      return .success(try await callLoggedIn(on: connection, body))
    } catch {
      let failure: ClientError = ClientError(error, on: connection)
      return .failure(failure.cause == .unauthenticated ? loginFailure ?? failure : failure)
    }
  }

  /// Logs in at the first member that can do so, which a learner can't.
  ///
  /// - Returns: the failure; nil if the client is logged in or needs no login.
  private func logIn(at connections: [Connection]) async -> ClientError? {
    var failures: [ClientError] = []
    for connection in connections {
      do {
        try await login.ensure(on: connection, metadata: .requiringLeader)
        return nil
      } catch {
        let failure: ClientError = ClientError(error, on: connection)
        if failure.kind == .refused { return failure }
        failures.append(failure)
      }
    }
    return failures.isEmpty ? nil : .mostRelevant(of: failures)
  }

  /// Probes all endpoints at once, and returns a connection or a failure for each.
  private func contactAll() async -> [Result<Connection, ClientError>] {
    let all: Set<Int> = Set(pool.endpoints.indices)
    let timeLimit: Duration = min(timeout, graceTime * ConfigClient.gracesWithoutResponse)
    var contacts: [Result<Connection, ClientError>] = pool.endpoints.map {
      .failure(.noResponse(from: $0.text))
    }
    var pending: Set<Int> = all
    var expired: Set<Int> = []
    var hasResponse: Bool = false
    await withTaskGroup(of: Contact.self) { group in
      defer { group.cancelAll() }
      for endpoint in pool.endpoints.indices {
        group.addTask { [pool] in
          var search: EndpointSearch = EndpointSearch(
            pool: pool, requirement: .responsive, timeLimit: timeLimit)
          search.endpoints = [endpoint]
          return .ended(
            endpoint: endpoint, await search.run(startingWith: pool.contact(of: endpoint)))
        }
      }
      while !pending.isSubset(of: expired), let contact: Contact = await group.next() {
        switch contact {
        case .expired(let endpoints): expired.formUnion(endpoints)
        case .ended(let endpoint, .failed(let failures)):
          pending.remove(endpoint)
          contacts[endpoint] = .failure(.mostRelevant(of: failures))
        case .ended(let endpoint, .found(let connection)),
          .ended(let endpoint, .leaderless(let connection)):
          pending.remove(endpoint)
          contacts[endpoint] = .success(connection)
          pool.noteContact(connection)
          guard !exchange(&hasResponse, with: true) else { continue }
          let limits: [(Duration, Set<Int>)] = [
            (FailoverLimits.repeatedGrace, pool.silentEndpoints), (graceTime, all),
          ]
          for (limit, endpoints) in limits {
            group.addTask {
              // A cancelled sleep ends the wait early, as it should.
              try? await Task.sleep(for: limit)
              return .expired(endpoints)
            }
          }
        }
      }
    }
    pool.silentEndpoints = pending
    // Later requests then do not begin with an endpoint that has just been found silent.
    if pool.preferred.map({ pending.contains($0.target.endpoint) }) ?? true,
      let first: Connection = contacts.lazy.compactMap({ try? $0.get() }).first
    {
      pool.prefer(first)
    }
    return contacts
  }
}
