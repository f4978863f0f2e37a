/// Moments as people type them: `2026-01-31T12:00:00Z`, `2026-01-31 12:00+02:00`, with or without seconds and a fraction.
public enum TimeText {
  /// Examples of what is taken.
  public static let forms = "2026-01-31T12:00:00Z or 2026-01-31T12:00+02:00"

  /// Reads a moment into milliseconds since 1970.
  /// - Throws: what is wrong with it; a day or an hour that does not exist is not taken for the next one.
  public static func read(_ text: String) throws(InputError) -> Int64 {
    var rest = text.trimmed
    guard let year = number(&rest, 4...4), skip(&rest, "-"), let month = number(&rest), skip(&rest, "-"),
      let day = number(&rest), skip(&rest, "Tt "), let hour = number(&rest), skip(&rest, ":"),
      let minute = number(&rest)
    else { throw InputError("invalid time \(text.shown)", write: forms) }
    var second = 0
    var milliseconds = 0
    if skip(&rest, ":") {
      guard let seconds = number(&rest) else { throw InputError("invalid time \(text.shown)", write: forms) }
      second = seconds
      if skip(&rest, ".,") {
        let digits = rest.prefix { $0.isDigit }
        rest = rest.dropFirst(digits.count)
        // The fourth digit decides whether the third is rounded up.
        guard !digits.isEmpty, let part = Int("\(digits)0000".prefix(4)) else {
          throw InputError("invalid time \(text.shown)", write: forms)
        }
        milliseconds = (part + 5) / 10
      }
    }
    guard year > 0, (1...12).contains(month), (1...days(in: month, of: year)).contains(day) else {
      throw InputError("invalid time \(text.shown): the date does not exist", write: forms)
    }
    guard hour < 24, minute < 60, second < 60 else {
      throw InputError("invalid time \(text.shown): the hour, minute or second is out of range", write: forms)
    }
    rest = rest.trimmed
    guard !rest.isEmpty else { throw InputError("\(text.shown) is missing a time zone", write: forms) }
    guard let behind = offset(rest) else {
      throw InputError("invalid time \(text.shown): \(rest.shown) is not a valid time zone", write: forms)
    }
    let minutes = (daysSince1970(year, month, day) * 24 + hour) * 60 + minute - behind
    return Int64((minutes * 60 + second) * 1000 + milliseconds)
  }

  /// `Z`, `UTC`, `+02:00`, `+0200` or `+02` in minutes.
  private static func offset(_ text: Substring) -> Int? {
    if ["z", "utc"].contains(text.lowercased()) { return 0 }
    var rest = text
    let isWest = rest.first == "-"
    guard skip(&rest, "+-"), let hours = number(&rest, 2...2), hours <= 18 else { return nil }
    var minutes = 0
    if !rest.isEmpty {
      _ = skip(&rest, ":")
      guard let part = number(&rest, 2...2), part < 60, rest.isEmpty else { return nil }
      minutes = part
    }
    return (isWest ? -1 : 1) * (hours * 60 + minutes)
  }

  private static func days(in month: Int, of year: Int) -> Int {
    switch month {
    case 2: year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 29 : 28
    case 4, 6, 9, 11: 30
    default: 31
    }
  }

  private static func daysSince1970(_ year: Int, _ month: Int, _ day: Int) -> Int {
    // Years that begin in March end with the day that some of them lack.
    let year = month > 2 ? year : year - 1
    let dayOfYear = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1
    let leapDays = year / 4 - year / 100 + year / 400
    return 365 * year + leapDays + dayOfYear - 719_468
  }

  private static func number(_ text: inout Substring, _ length: ClosedRange<Int> = 1...2) -> Int? {
    let digits = text.prefix(length.upperBound).prefix { $0.isDigit }
    guard length.contains(digits.count), let number = Int(digits) else { return nil }
    text = text.dropFirst(digits.count)
    return number
  }

  private static func skip(_ text: inout Substring, _ signs: String) -> Bool {
    guard let first = text.first, signs.contains(first) else { return false }
    text.removeFirst()
    return true
  }
}
