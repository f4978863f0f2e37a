import Commands
import Inputs

/// How long a protection or a backup keeps data. It needs a unit, because `--keep 30` would delete after half a minute.
package struct KeepTime: InputArgument {
  package let ms: Int64

  package init(reading argument: String) throws(InputError) {
    if let number = UInt(argument) {
      throw InputError("\(number) is missing a unit", write: "\(number)d or \(number)h")
    }
    try DurationText.refuseAmbiguousMonths(argument)
    ms = Int64(try DurationText.read(argument, bareNumber: .refused) / .milliseconds(1))
  }

  /// Rounded up.
  var seconds: Int64 { (ms + 999) / 1000 }
}
