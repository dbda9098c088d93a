package import ConfigModel
import Foundation

/// A user or team that the Git provider doesn't know, or doesn't show to the token.
package struct UnknownAccount: Error, CustomStringConvertible {
  package let description: String
}

/// Users, teams, and requests for their review.
extension ForgeClient {
  /// Returns the members of a team, or a user itself.
  ///
  /// - Throws: `UnknownAccount`, or the error of an outage.
  package func members(of account: Account) async throws -> Set<Account> {
    let members = Set(try await users(of: account).compactMap(\.account))
    guard address.kind == .gitea else { return members }
    // Gitea has a scope of its own for this, whose lack would otherwise show only after a merge.
    do {
      _ = try await exchange("GET", address.request("issues?type=pulls&limit=1", nil, token: token))
    } catch let refusal as ForgeRefusal where refusal.status == 403 && refusal.isDenial {
      throw UnknownAccount(description: eventProblem(refusal))
    }
    return members
  }

  /// Asks for a review. Nobody is asked to review their own pull request.
  func requestReview(of request: ProviderPullRequest, from accounts: [Account]) async throws {
    let others: [Account] = accounts.filter { $0 != request.opener }
    guard !others.isEmpty, let number: Int = request.iid ?? request.number else { return }
    guard address.kind == .gitlab else {
      return try await send(
        "POST", "pulls/\(number)/requested_reviewers",
        [
          "reviewers": others.filter { $0.team == nil }.map(\.name),
          "team_reviewers": others.compactMap(\.team?.name),
        ])
    }
    // A group can't be a reviewer.
    var reviewers: [Int64] = []
    for account in others {
      reviewers += try await users(of: account).filter { $0.account != request.opener }.compactMap(
        \.id)
    }
    try await send("PUT", "merge_requests/\(number)", ["reviewer_ids": Set(reviewers).sorted()])
  }

  private func send(_ method: String, _ path: String, _ body: some Encodable) async throws {
    var request: OutgoingRequest = address.request(path, nil, token: token)
    request.body = Array(try JSONEncoder().encode(body))
    _ = try await exchange(method, request)
  }

  private func users(of account: Account) async throws -> [ProviderUser] {
    var found: [ProviderUser]?
    do {
      found = account.team == nil ? try await user(account) : try await team(account)
    } catch let refusal as ForgeRefusal where refusal.isDenial && !refusal.isHTML {
      // An invalid token says nothing about a name.
      guard [403, 404].contains(refusal.status) else { throw refusal }
    }
    guard let found else { throw UnknownAccount(description: cause(ofMissing: account)) }
    return found.filter { $0.state ?? "active" == "active" }
  }

  private func user(_ account: Account) async throws -> [ProviderUser]? {
    let users: [ProviderUser] =
      address.kind == .gitlab
      ? try await call("GET", "/users?username=" + account.name)
      : [try await call("GET", "/users/" + account.name)]
    // A provider redirects the former name of a renamed user, whose reviews have the new one.
    return users.first { $0.account == account }.map { [$0] }
  }

  private func team(_ account: Account) async throws -> [ProviderUser]? {
    struct Search: Decodable {
      struct Team: Decodable {
        let id: Int64
        let name: String
      }

      let data: [Team]
    }
    guard let (organization, name) = account.team, address.kind == .gitlab || !name.contains("/")
    else { return nil }
    let path: String
    switch address.kind {
    case .github: path = "/orgs/\(organization)/teams/\(name)/members"
    // Inherited members would include everyone in the enclosing groups.
    case .gitlab: path = "/groups/\(account.name.replacing("/", with: "%2F"))/members"
    default:
      let search: Search = try await call(
        "GET", "/orgs/\(organization)/teams/search?q=\(name)&include_desc=false&limit=50")
      guard let team = search.data.first(where: { $0.name.lowercased() == name }) else {
        return nil
      }
      path = "/teams/\(team.id)/members"
    }
    return try await items(in: path, identifiedBy: \.id)
  }

  /// Providers give the same answer for a missing name and a missing permission.
  private func cause(ofMissing account: Account) -> String {
    let permission: String =
      switch (address.kind, account.team != nil) {
      case (.github, true): "the organization permission 'Members: read' (read:org)"
      case (.github, false): "access to the user's organization"
      case (.gitlab, true): "the scope read_api, and access to the group"
      case (.gitlab, false): "the scope read_api"
      case (_, true): "the scope read:organization, and an account in that team"
      case (_, false): "the scope read:user"
      }
    return "no such \(account.team == nil ? "user" : "team"), or the token lacks \(permission)"
  }
}
