import Catalog
import Inputs

extension RetentionPolicies {
  /// Whole minutes, no less than was asked for. A number without a unit is seconds, and -1 is no limit.
  package static func minutes(reading text: String) throws(InputError) -> Int64 {
    guard text.trimmed != "-1" else { return -1 }
    let seconds: Int64 = try InputError.naming("time", text, DurationText.wholeSeconds)
    // It would become 0, which keeps nothing.
    guard seconds <= 0 || seconds >= 60 else {
      throw InputError("`\(text)` is less than a minute, and retention is measured in minutes; use 1m, or 0 for none")
    }
    return seconds <= 0 ? seconds : minutes(ofSeconds: seconds)
  }
}
