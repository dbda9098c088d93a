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
  /// The first `bodyBytes` of the message below the subject; nil if there is none.
  public var body: String?
  public static let bodyBytes = 4 << 10
  /// The trailers of the commit message. They are not encoded, so the store does not keep them.
  public var trailers: [Trailer] = []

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
    case commit, parents, tree, author, committer, subject, body
  }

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
    self.body = body.map { String(decoding: $0.utf8.prefix(CommitFacts.bodyBytes), as: UTF8.self) }
    self.trailers = trailers
  }
}
