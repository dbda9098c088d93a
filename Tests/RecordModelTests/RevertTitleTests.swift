import RecordModel
import Testing

struct RevertTitleTests {
  @Test(arguments: [
    "Revert \"Move\"", "revert the move", "REVERT: move", "revert(db): move", "[Revert] Move",
    "INC-42: revert the move", "INC-42 - Revert", "[prod] [INC 42] fix(db): Revert it",
    "⏪ Revert it",
    "Roll back to \"Move\"", "(hotfix) Roll back to \"Move\" (#4)",
  ]) func aTitleThatStartsWithTheWordIsAClaim(title: String) {
    #expect(CommitFacts.isRevertTitle(title))
  }

  @Test(arguments: [
    "", "Launch the beta (easy to revert)", "Turn off auto-revert", "auto-revert: turn off",
    "Revert-proof launch", "Reverted values", "[no revert] Launch", "INC-42: don't revert",
    "Document Roll back to \"x\"", "Reapply \"Revert it\"", "[unclosed revert",
  ]) func anyOtherTitleIsNone(title: String) {
    #expect(!CommitFacts.isRevertTitle(title))
  }
}
