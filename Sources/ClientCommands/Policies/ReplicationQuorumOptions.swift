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

/// The lag that producers are slowed to stay within.
struct LagTargetOptions: PolicyOptions {
  @Argument(help: "Lag from 100ms to 1d, such as 2s. Producers are slowed while the link works, and never stopped.")
  var target: DurationArgument

  var body: JSONValue { .integer(target.amount.nanoseconds / 1_000_000) }
}
