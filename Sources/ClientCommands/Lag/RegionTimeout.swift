import Commands
import Inputs

/// `--timeout` for commands that ask several regions in parallel.
struct RegionTimeout: ParsableArguments {
  @Option(help: ArgumentHelp("How long to wait for a region to respond.", valueName: "duration")) var timeout = "5s"

  func duration() throws -> Duration { try Self.positive("--timeout", timeout) }

  static func positive(_ option: String, _ text: String) throws -> Duration {
    let duration = try Arguments.read(option, text) { text throws(InputError) in try DurationText.read(text) }
    guard duration > .zero, duration <= .seconds(365 * 86_400) else {
      throw ValidationError("\(option) must be greater than 0 and at most 365d")
    }
    return duration
  }
}
