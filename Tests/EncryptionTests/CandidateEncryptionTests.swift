import Encryption
import Store
import Testing

/// Tests that a candidate value is encrypted where the live value is.
struct CandidateEncryptionTests {
  @Test(arguments: [
    ("/vault/a", true), (".candidate:/vault/a", true), (".candidate:/other/a", false),
    (".candidate:/vault/", false), (".candidate:/vault/list//", false), (".candidate:", false),
  ])
  func aPrefixCoversCandidateValuesButNoSelections(key: String, isCovered: Bool) {
    var settings: EncryptionSettings = EncryptionSettings()
    settings.prefixes = ["/vault/"]
    #expect(settings.covers(Key(key)) == isCovered)
  }
}
