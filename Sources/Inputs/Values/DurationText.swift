/// Lengths of time as people type them: `500ms`, `5s`, `1.5h`, `1h30m`, `2 days`.
public enum DurationText {
  /// What a number without a unit is.
  public enum BareNumber: Sendable {
    /// Seconds: wherever a person types a duration.
    case seconds
    /// Milliseconds: in topology files.
    case milliseconds
    /// Nothing but 0: where one could as well mean seconds as milliseconds.
    case refused
  }

  /// Examples of what is taken.
  public static let forms = "500ms, 5s, 10m, 1h30m or 2d"
  /// Beyond this many seconds it is no time that anything here can last.
  private static let limit: Int64 = 1 << 40

  /// Reads a duration, in any letter case. Several units follow each other from the largest to the smallest.
  /// - Throws: what is wrong with it.
  public static func read(_ text: String, bareNumber: BareNumber = .seconds) throws(InputError) -> Duration {
    var rest = text.trimmed
    if rest.first == "+" { rest.removeFirst() }
    var sum = Duration.zero
    var last = Int64.max
    repeat {
      guard let part = Quantity(from: &rest) else { throw InputError("invalid duration \(text.shown)", write: forms) }
      let unit: Int64
      if part.unit.isEmpty {
        // `1h30` may be minutes or seconds.
        guard last == .max, rest.isEmpty else {
          throw InputError("\(text.shown) is missing a unit after \(part.number)", write: forms)
        }
        unit = try self.unit(of: bareNumber, text, isZero: part.times(1_000_000_000) == 0)
      } else if let known = units[part.unit.lowercased()] {
        unit = known
      } else {
        throw InputError("invalid duration \(text.shown): unknown unit \(part.unit.shown)", write: forms)
      }
      guard unit < last else {
        throw InputError("invalid duration \(text.shown): units must go from largest to smallest", write: forms)
      }
      last = unit
      guard let length = duration(part, unit), sum + length <= .seconds(limit) else {
        throw InputError("duration \(text.shown) is too long", write: forms)
      }
      sum += length
    } while !rest.isEmpty
    return sum
  }

  private static func unit(of number: BareNumber, _ text: String, isZero: Bool) throws(InputError) -> Int64 {
    switch number {
    case .seconds: return 1_000_000
    case .milliseconds: return 1000
    case .refused:
      guard isZero else {
        let count = text.trimmed
        throw InputError("\(text.shown) is missing a unit", write: "\(count)ms or \(count)s")
      }
      return 1000
    }
  }

  private static func duration(_ part: Quantity, _ unit: Int64) -> Duration? {
    // Nanoseconds of long times would not fit.
    if unit <= 1_000_000, let nanoseconds = part.times(UInt64(unit) * 1000) { return .nanoseconds(nanoseconds) }
    return part.times(UInt64(unit)).map { .microseconds($0) }
  }

  /// In microseconds.
  private static let units: [String: Int64] = {
    let names: [(Int64, [String])] = [
      (1, ["us", "µs", "μs"]), (1000, ["ms", "msec", "millis", "milliseconds"]),
      (1_000_000, ["s", "sec", "secs", "second", "seconds"]),
      (60_000_000, ["m", "min", "mins", "minute", "minutes"]),
      (3_600_000_000, ["h", "hr", "hrs", "hour", "hours"]), (86_400_000_000, ["d", "day", "days"]),
      (604_800_000_000, ["w", "week", "weeks"]), (31_536_000_000_000, ["y", "year", "years"]),
    ]
    return Dictionary(
      names.flatMap { unit, names in names.map { ($0, unit) } }, uniquingKeysWith: { first, _ in first })
  }()
}

extension DurationText {
  /// For a period after which data is deleted: `1M` would be read as a minute.
  package static func refuseAmbiguousMonths(_ text: String) throws(InputError) {
    var rest: Substring = text.trimmed.drop { $0 == "+" }
    while let part = Quantity(from: &rest) {
      if part.unit == "M" {
        let days: String = part.times(30).map { "\($0)d" } ?? "days"
        throw InputError(
          "the M in \(text.shown) could mean minutes or months",
          write: "\(part.number)m for minutes, or \(days) for months")
      }
    }
  }

  /// Reads a duration that has no fraction of a second.
  package static func wholeSeconds(_ text: String) throws(InputError) -> Int64 {
    let (seconds, rest) = try read(text).components
    guard rest == 0 else {
      throw InputError("\(text.shown) is not a whole number of seconds", write: "30, 10m, 3h, 2d or 5w")
    }
    return seconds
  }
}
