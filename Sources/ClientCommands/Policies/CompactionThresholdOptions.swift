import Commands
import JSONCoding

struct CompactionThresholdOptions: PolicyOptions {
  @Option(
    name: .shortAndLong,
    help: "Uncompacted backlog above which compaction starts, in bytes or as a size such as 10M; 0 disables it.")
  var threshold: SizeArgument

  var body: JSONValue { .integer(Int64(threshold.bytes)) }
}
