import ConfigModel
import Testing

struct TimestampTests {
  @Test(arguments: [
    (0, "2023-11-14T22:13:20Z"), (330, "2023-11-15T03:43:20+05:30"),
    (-90, "2023-11-14T20:43:20-01:30"),
    (1080, "2023-11-14T22:13:20Z"), (-5999, "2023-11-14T22:13:20Z"),
  ])
  func everyOffsetKeepsTheInstant(minutes: Int, expected: String) {
    #expect(timestamp(secondsSince1970: 1_700_000_000, offsetMinutes: minutes) == expected)
  }
}
