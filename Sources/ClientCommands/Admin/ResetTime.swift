import Commands
import Inputs

/// Where `reset-cursor --time` moves a subscription: a duration before now, or a timestamp.
enum ResetTime: InputArgument {
  case ago(seconds: Int64)
  case at(ms: Int64)

  init(reading argument: String) throws(InputError) {
    // Only a date has a hyphen after a digit. Choosing first gives the error of the form that was meant.
    let isDate = zip(argument, argument.dropFirst()).contains { $0.isNumber && $1 == "-" } || argument.contains(":")
    if isDate {
      self = .at(ms: try TimeText.read(argument))
    } else {
      self = .ago(seconds: try RelativeTime(reading: argument).seconds)
    }
  }

  /// Milliseconds since 1970; nil for a time in the future, which would skip the whole backlog.
  func ms(nowMs: Int64) -> Int64? {
    switch self {
    case .ago(let seconds): nowMs - seconds * 1000
    case .at(let ms): ms <= nowMs ? max(0, ms) : nil
    }
  }
}
