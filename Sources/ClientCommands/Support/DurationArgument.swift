import Commands
import EventLoops
import Inputs

/// A duration on the command line, such as `500ms` or `5s`; a number without a unit is seconds.
package struct DurationArgument: InputArgument {
  package let amount: TimeAmount

  package init(reading argument: String) throws(InputError) {
    amount = try TimeAmount(DurationText.read(argument))
  }

  package var seconds: Double { Double(amount.nanoseconds) / 1e9 }
}

/// A duration that counts in whole seconds, such as `30`, `10m`, `3h`, `2d`, `5w` or `1y`.
struct RelativeTime: InputArgument {
  let seconds: Int64

  init(reading argument: String) throws(InputError) {
    seconds = try DurationText.wholeSeconds(argument)
  }
}
