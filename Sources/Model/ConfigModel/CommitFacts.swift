import Foundation

/// The id of a Git commit: a full SHA-1, as 40 lower-case hexadecimal digits.
public struct CommitID: Hashable, Sendable, CustomStringConvertible, Codable {
  public let text: String

  /// - Returns: nil if `text` is anything but 40 lower-case hexadecimal digits.
  public init?(_ text: some StringProtocol) {
    self.text = String(text)
    let isHexadecimal = self.text.utf8.allSatisfy {
      (48...57).contains($0) || (97...102).contains($0)
    }
    guard self.text.utf8.count == 40, isHexadecimal else { return nil }
  }

  public init(from decoder: any Decoder) throws {
    let container = try decoder.singleValueContainer()
    guard let id = CommitID(try container.decode(String.self)) else {
      throw DecodingError.dataCorruptedError(in: container, debugDescription: "no commit id")
    }
    self = id
  }

  public func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    try container.encode(text)
  }

  public var short: String { String(text.prefix(9)) }
  public var description: String { text }
}

/// The metadata of a Git commit. The store keeps all of it except the trailers.
public struct CommitFacts: Hashable, Sendable, Codable {
  public struct Person: Hashable, Sendable, Codable {
    public var name: String
    public var email: String
    /// The time in the format of RFC 3339, with the time zone offset that the commit records.
    public var time: String

    public init(name: String, email: String, secondsSince1970: Int64, offsetMinutes: Int) {
      self.name = name
      self.email = email
      self.time = timestamp(secondsSince1970: secondsSince1970, offsetMinutes: offsetMinutes)
    }
  }

  public var commit: CommitID
  public var parents: [CommitID]
  public var tree: String
  public var author: Person
  public var committer: Person
  public var subject: String
  /// At most `bodyBytes` of the message below the subject; nil if there is none.
  public var body: String?
  public static let bodyBytes = 4 << 10
  /// The trailers of the commit message. They are not encoded, so the store does not keep them.
  public var trailers: [Trailer] = []
  /// For a merge commit: the author of the change that it brings, once a reconciler has traced it. It is no
  /// part of the commit, so equality ignores it.
  package var mergedAuthor: Person?

  /// A line `Key: value` at the end of a commit message.
  public struct Trailer: Hashable, Sendable {
    public var key: String
    public var value: String

    public init(key: String, value: String) {
      self.key = key
      self.value = value
    }
  }

  private enum CodingKeys: String, CodingKey {
    case commit, parents, tree, author, committer, subject, body, mergedAuthor
  }

  public static func == (left: CommitFacts, right: CommitFacts) -> Bool {
    (left.commit, left.parents, left.tree, left.author) == (
      right.commit, right.parents, right.tree, right.author
    )
      && (left.committer, left.subject, left.body, left.trailers) == (
        right.committer, right.subject, right.body, right.trailers
      )
  }

  public func hash(into hasher: inout Hasher) { hasher.combine(commit) }

  public init(
    commit: CommitID, parents: [CommitID], tree: String, author: Person, committer: Person,
    subject: String, body: String? = nil, trailers: [Trailer] = []
  ) {
    self.commit = commit
    self.parents = parents
    self.tree = tree
    self.author = author
    self.committer = committer
    self.subject = subject
    self.body = body.map(CommitFacts.shortened)
    self.trailers = trailers
  }

  /// Keeps a short last paragraph, in which providers name the pull request and co-authors.
  private static func shortened(_ body: String) -> String {
    guard body.utf8.count > bodyBytes else { return body }
    let last: Substring = body.ranges(of: "\n\n").last.map { body[$0.lowerBound...] } ?? ""
    let end: Substring = last.utf8.count <= bodyBytes / 4 ? last : ""
    return String(decoding: body.utf8.prefix(bodyBytes - end.utf8.count), as: UTF8.self) + end
  }
}
