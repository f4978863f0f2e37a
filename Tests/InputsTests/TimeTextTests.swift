import TestSupport
import Inputs
import Testing

@Suite(.oneCore) struct TimeTextTests {
  @Test(arguments: [
    ("1970-01-01T00:00:00Z", 0), ("2024-02-29T23:59:59.5Z", 1_709_251_199_500), ("2000-03-01T00:00Z", 951_868_800_000),
    ("2026-05-17t08:30z", 1_779_006_600_000), ("2026-05-17 10:30+02:00", 1_779_006_600_000),
    ("2026-05-17T03:00:00-0530", 1_779_006_600_000), ("2026-5-17T8:30:00.0004Z", 1_779_006_600_000),
    ("1969-12-31T23:59:59.999Z", -1), ("2026-05-17 08:30 UTC", 1_779_006_600_000),
    ("2026-05-17T08:30:00,123+0000", 1_779_006_600_123), ("2026-05-17 08:30:00,5utc", 1_779_006_600_500),
  ])
  func readsWhatPeopleType(text: String, ms: Int64) throws {
    #expect(try TimeText.read(text) == ms)
  }

  @Test(arguments: [
    ("2025-02-29T10:00:00Z", "the date does not exist"), ("2026-04-31T10:00:00Z", "the date does not exist"),
    ("2026-13-01T10:00:00Z", "the date does not exist"),
    ("2026-05-17T24:00:00Z", "the hour, minute or second is out of range"),
    ("2026-05-17T10:61:00Z", "the hour, minute or second is out of range"),
    ("2026-05-17T10:00:00", "is missing a time zone"),
    ("2026-05-17T10:00:00Z+01:00", "`Z+01:00` is not a valid time zone"),
    ("26-05-17T10:00:00Z", "invalid time `26-05-17T10:00:00Z`"),
    ("2026-05-17", "invalid time"), ("yesterday", "invalid time"), ("", "invalid time"),
  ])
  func refusesWhatIsNone(text: String, message: String) {
    #expect { try TimeText.read(text) } throws: {
      "\($0)".contains(message) && "\($0)".hasSuffix("use 2026-01-31T12:00:00Z or 2026-01-31T12:00+02:00")
    }
  }

  /// Each day is a day after the one before it, over a whole cycle of leap years.
  @Test func daysFollowEachOther() throws {
    let lengths = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
    var expected: Int64 = 946_684_800_000
    for year in 2000...2399 {
      for (month, length) in lengths.enumerated() {
        let isLeap = month == 1 && year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
        let days = length + (isLeap ? 1 : 0)
        for day in [1, days] {
          let ms = try TimeText.read("\(year)-\(month + 1)-\(day)T00:00Z")
          #expect(ms == expected + Int64(day - 1) * 86_400_000)
        }
        #expect(throws: InputError.self) { try TimeText.read("\(year)-\(month + 1)-\(days + 1)T00:00Z") }
        expected += Int64(days) * 86_400_000
      }
    }
  }
}
