import Bytes
import Catalog
import Commands
import JSONCoding

extension ReplicationBacklogLimit.Action: ExpressibleByArgument {}

/// The limit on a namespace's unreplicated data.
struct ReplicationBacklogLimitOptions: PolicyOptions {
  @Option(help: "Largest backlog for each destination, over all topics and brokers, such as 500M or 100G; at least 1M.")
  var size: SizeArgument?
  @Option(
    help: ArgumentHelp("Largest age of an unreplicated message, such as 30m or 2d; at least 10s.", valueName: "time"))
  var age: RelativeTime?
  @Option(help: "At the limit, hold producers, or drop the oldest messages from replication and record a gap.")
  var action: ReplicationBacklogLimit.Action

  func validate() throws {
    guard size != nil || age != nil else { throw ValidationError("specify --size, --age or both") }
  }

  var body: JSONValue {
    var fields: NameMap<JSONValue> = ["action": .string(action.rawValue)]
    fields["maxBytes"] = size.map { .integer(Int64($0.bytes)) }
    fields["maxAgeSeconds"] = age.map { .integer($0.seconds) }
    return .object(fields)
  }
}
