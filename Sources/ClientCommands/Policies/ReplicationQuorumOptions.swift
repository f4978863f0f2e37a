import Commands
import JSONCoding

/// How many regions must store a message before its receipt.
struct ReplicationQuorumOptions: PolicyOptions {
  @Option(help: "Number of regions that must store a message before its receipt, including this region; at least 2.")
  var regions: Int64
  @Option(
    help: ArgumentHelp(
      "Hold receipts only while replication is further behind than this, such as 500ms or 5s. Without it, every "
        + "receipt waits for the quorum.", valueName: "time"))
  var maxLag: DurationArgument?

  var body: JSONValue {
    .object(["regions": .integer(regions), "maxLagMs": .integer((maxLag?.amount.nanoseconds ?? 0) / 1_000_000)])
  }
}
