import ConfigModel
import Testing

struct KeyFilterTests {
  @Test(arguments: [
    (["/staging/"], "/staging/api/port", true), (["/staging"], "/staging/port", true),
    (["/staging/"], "/staging", false), (["/staging"], "/staging2/port", false),
    (["/staging/"], "/production/staging/port", false), (["/staging/"], "staging/port", false),
    (["/*/staging/"], "/shop/staging/port", true), (["/*/staging/"], "/staging/port", false),
    (["/*/staging/"], "/shop/eu/staging/port", false), (["/*/staging/"], "/shop/staging", false),
    (["/eu/*/"], "/eu/shop/port", true), (["/eu/*/"], "/eu/port", false),
    (["/a/", "/b/"], "/b/port", true), (["/a/", "/b/"], "/c/port", false),
    (["staging/"], "staging/port", true), (["/"], "/port", true), (["/", "/a/"], "/b/port", true),
    ([], "/port", true),
  ])
  func aKeyMatchesByWholeSegments(entries: [String], key: String, matches: Bool) throws {
    #expect(try KeyFilter(entries).contains(ConfigPath(key: key)) == matches)
  }

  @Test(arguments: [
    (["/staging/"], "/", "/staging/"), (["/eu/staging/", "/eu/shared/"], "/", "/eu/"),
    (["/production/", "/shared/"], "/", "/"), (["/*/staging/"], "/", "/"),
    (["/eu/*/staging/"], "/", "/eu/"), (["/stage/", "/staging/"], "/", "/"),
    (["/eu/", "/eu/staging/"], "/", "/eu/"), (["/*/staging/"], "/shop/", "/shop/"),
    (["/shop/staging/"], "/shop/", "/shop/staging/"), (["/"], "/shop/", "/shop/"),
  ])
  func thePrefixIsCommonToAllEntries(entries: [String], declared: String, prefix: String) throws {
    #expect(
      try KeyFilter(entries).prefix(within: ConfigPath(key: declared).folder).inside == prefix)
  }

  @Test(arguments: [
    ("/", true), ("/shop/", true), ("/shop/staging/", true), ("/shop/staging/api/", true),
    ("/shop/production/", false), ("/shop/staging2/", false),
  ])
  func aPrefixOverlapsIfAKeyUnderItCanMatch(prefix: String, overlaps: Bool) throws {
    #expect(try KeyFilter(["/*/staging/"]).overlaps(prefix: prefix) == overlaps)
  }

  @Test(arguments: [
    ("/staging/", "/production/api/port", "/production/"), ("/staging/", "/port", "/port"),
    ("/*/staging/", "/shop/production/api/port", "/shop/production/"),
  ])
  func theExcludedPrefixIsTheWidest(entry: String, key: String, prefix: String) throws {
    #expect(try KeyFilter([entry]).excludedPrefix(of: ConfigPath(key: key)) == prefix)
  }

  @Test(arguments: [
    [""], ["/stag*/"], ["/**/staging/"], ["/a//b/"], ["/.configsync/"], ["/a/", "b/"],
    (0...KeyFilter.entryLimit).map { "/a\($0)/" },
  ])
  func invalidEntriesAreRefused(entries: [String]) {
    #expect(throws: KeyFilter.InvalidEntry.self) { try KeyFilter(entries) }
  }

  @Test func orderAndSpellingDontMatter() throws {
    #expect(try KeyFilter(["/b", "/a/", "/b/"]).entries == ["/a/", "/b/"])
    #expect(try KeyFilter(["/"]) == .all)
  }
}
