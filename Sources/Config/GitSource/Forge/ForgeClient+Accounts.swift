package import ConfigModel
import Foundation
import OutboundHTTP

/// A user or team that the Git provider doesn't know, or doesn't show to the token.
package struct UnknownAccount: Error, CustomStringConvertible {
  package let description: String
  /// True if the token lacks a permission, so that the name may well exist.
  package var isDenied: Bool = false
}

/// Users, teams, and requests for their review.
extension ForgeClient {
  /// A user's role in the repository.
  private struct Access: Decodable {
    enum CodingKeys: String, CodingKey {
      case permission
      case level = "access_level"
    }

    /// The lowest role at GitLab that can push.
    static let developerLevel: Int = 30

    let permission: String?
    let level: Int?
  }

  private struct GiteaTeam: Decodable {
    enum CodingKeys: String, CodingKey {
      case id, name
      case units = "units_map"
    }

    let id: Int64
    let name: String
    let units: [String: String]?
  }

  /// Returns the members of a team, or a user itself.
  ///
  /// - Throws: `UnknownAccount`, or the error of an outage.
  package func members(of account: Account) async throws -> Set<Account> {
    let members = Set(try await users(of: account).compactMap(\.account))
    if account.team == nil, try await isReadOnly(account) {
      throw UnknownAccount(description: "the user has no write access to \(address.repository)")
    }
    guard address.kind == .gitea else { return members }
    // Gitea has a scope of its own for this, whose lack would otherwise show only after a merge.
    do {
      _ = try await exchange("GET", address.request("issues?type=pulls&limit=1", nil, token: token))
    } catch let refusal as ForgeRefusal where refusal.status == 403 && refusal.isDenial {
      throw UnknownAccount(description: eventProblem(refusal), isDenied: true)
    }
    return members
  }

  /// Returns true if the provider says that a user can't write to the repository. If it won't tell
  /// this token, the result is false.
  package func isReadOnly(_ account: Account) async throws -> Bool {
    do {
      guard address.kind == .gitlab else {
        let role = try await access(at: "collaborators/\(account.name)/permission")?.permission
        guard ["read", "none"].contains(role) else { return false }
        return address.kind == .github ? true : try await !writesThroughTeam(account)
      }
      guard let id = try await user(account)?.first?.id else { return false }
      return try await access(at: "members/all/\(id)")?.level.map { $0 < Access.developerLevel }
        ?? false
    } catch let refusal as ForgeRefusal where refusal.isUndisclosed {
      return false
    }
  }

  /// Asks for a review. Nobody is asked to review their own pull request.
  ///
  /// - Throws: the first error, after everyone else was asked.
  func requestReview(of request: ProviderPullRequest, from accounts: [Account]) async throws {
    let others: [Account] = accounts.filter { $0 != request.opener }
    guard !others.isEmpty, let number: Int = request.iid ?? request.number else { return }
    var failure: (any Error)?
    var reviewers = Set<Int64>()
    // One name that the provider refuses fails its whole request.
    for account in others {
      do {
        if address.kind == .gitlab {
          // A group can't be a reviewer.
          reviewers.formUnion(
            try await users(of: account).filter { $0.account != request.opener }.compactMap(\.id))
        } else {
          try await send(
            "POST", "pulls/\(number)/requested_reviewers",
            account.team.map { ["team_reviewers": [$0.name]] } ?? ["reviewers": [account.name]])
        }
      } catch let error
        where error is UnknownAccount || (error as? ForgeRefusal)?.isRateLimit == false
      {
        failure = failure ?? error
      }
    }
    if !reviewers.isEmpty {
      try await send("PUT", "merge_requests/\(number)", ["reviewer_ids": reviewers.sorted()])
    }
    if let failure { throw failure }
  }

  /// Returns nil for a response in another form, which says nothing about the user.
  private func access(at path: String) async throws -> Access? {
    try await read(path) { try? decode($0) as Access }
  }

  /// Gitea's answer about a user leaves out the permissions that teams have for parts of the repository.
  private func writesThroughTeam(_ account: Account) async throws -> Bool {
    let teams: [GiteaTeam]
    do {
      teams = try await items(in: "teams", identifiedBy: \.id)
    } catch let refusal as ForgeRefusal where refusal.status == 405 {
      // The repository belongs to a user.
      return false
    }
    for team in teams where !["none", "read"].contains(team.units?["repo.code"] ?? "none") {
      let members: [ProviderUser] = try await items(
        in: "/teams/\(team.id)/members", identifiedBy: \.id)
      if members.contains(where: { $0.account == account }) { return true }
    }
    return false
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
      throw UnknownAccount(description: cause(ofMissing: account), isDenied: refusal.status == 403)
    }
    guard let found else { throw UnknownAccount(description: cause(ofMissing: account)) }
    return found.filter { $0.state ?? "active" == "active" }
  }

  private func user(_ account: Account) async throws -> [ProviderUser]? {
    let users: [ProviderUser] =
      address.kind == .gitlab
      ? try await read("/users?username=" + account.name)
      : [try await read("/users/" + account.name)]
    // A provider redirects the former name of a renamed user, whose reviews have the new one.
    return users.first { $0.account == account }.map { [$0] }
  }

  private func team(_ account: Account) async throws -> [ProviderUser]? {
    guard let (organization, name) = account.team, address.kind == .gitlab || !name.contains("/")
    else { return nil }
    let path: String
    switch address.kind {
    case .github: path = "/orgs/\(organization)/teams/\(name)/members"
    // Inherited members would include everyone in the enclosing groups.
    case .gitlab: path = "/groups/\(account.name.replacing("/", with: "%2F"))/members"
    default:
      let found: [GiteaTeam] = try await items(
        in: "/orgs/\(organization)/teams/search?q=\(name)&include_desc=false", identifiedBy: \.id)
      guard let team = found.first(where: { $0.name.lowercased() == name }) else { return nil }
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
