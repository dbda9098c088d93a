import ConfigModel
import Testing

struct AuthorshipTests {
  private func commit(subject: String, body: String? = nil, by email: String = "a@b") throws
    -> CommitFacts
  {
    let id: CommitID = try #require(CommitID(String(repeating: "a", count: 40)))
    let person = CommitFacts.Person(
      name: "Mergebot", email: email, secondsSince1970: 0, offsetMinutes: 0)
    return CommitFacts(
      commit: id, parents: [id], tree: "", author: person, committer: person, subject: subject,
      body: body)
  }

  @Test(arguments: [
    ("Merge pull request #1 from a/b", "It's slow"),
    ("Merge pull request 'It's slow' (#1) from a into b", ""),
    ("Merged PR 1: It's slow", ""),
    ("Merged in a (pull request #1)", "It's slow\n\nApproved-by: B"),
    (
      "Merge branch 'a' into 'b'",
      "It's slow\n\n" + String(repeating: "x", count: 5000) + "\n\nSee merge request a/b!1"
    ),
  ])
  func aMergeHasThePullRequestsTitle(subject: String, body: String) throws {
    #expect(try commit(subject: subject, body: body).title == "It's slow")
  }

  @Test(arguments: [("noreply@github.com", "Bo"), ("mergebot@example.com", "Mergebot")])
  func onlyAProvidersSquashIsByItsCoauthor(email: String, expected: String) throws {
    #expect(
      try commit(subject: "Change", body: "Co-authored-by: Bo <bo@b>", by: email).changeAuthor.name
        == expected)
  }

  @Test(arguments: [
    ("Clean up [allow-prune] (#1)", 1), ("Revert \"Clean up [allow-prune]\"", 0),
    ("Revert \"Add\" [allow-prune]", 1),
  ])
  func aQuotedTitleGivesNoConsent(subject: String, count: Int) throws {
    #expect(try commit(subject: subject).consentsInTitle.count == count)
  }
}
