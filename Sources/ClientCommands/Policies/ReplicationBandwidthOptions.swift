import Commands
import Inputs
import JSONCoding

/// A bandwidth limit for replication.
struct ReplicationBandwidthOptions: PolicyOptions {
  @Option(
    help: ArgumentHelp(
      "Limit for all brokers together, after compression, such as 100mbit or 40MB; at least 8kbit.", valueName: "rate"))
  var bandwidth: String

  var body: JSONValue {
    get throws { .object(["bytesPerSecond": .integer(try Arguments.read("--bandwidth", bandwidth, RateText.read))]) }
  }
}

/// A namespace's share of a busy link.
struct ReplicationWeightOptions: PolicyOptions {
  @Option(help: "Share of a busy link relative to other namespaces, from 1 (the default) to 100.")
  var weight: Int64

  var body: JSONValue { .integer(weight) }
}
