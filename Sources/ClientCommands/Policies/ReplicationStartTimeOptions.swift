import Catalog
import Commands
import EventLoops
import Inputs
import JSONCoding

/// The time from which a new or rebuilt region gets messages.
struct ReplicationStartTimeOptions: PolicyOptions {
  @Option(help: "Time in the past, such as 2026-01-31T12:00:00Z. It overrides the policy replicationStartAt.")
  var time: TimeArgument

  func validate() throws {
    guard time.ms <= WallClock.nowMs() else { throw ValidationError("--time is in the future") }
  }

  var body: JSONValue { .integer(max(0, time.ms)) }
}

/// `earliest`, `latest` or a time on the command line.
struct StartPointArgument: InputArgument {
  let point: ReplicationStartPoint

  init(reading argument: String) throws(InputError) {
    point = try ReplicationStartPoint(reading: argument, nowMs: WallClock.nowMs())
  }
}
