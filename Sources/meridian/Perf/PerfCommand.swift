import ClientCommands
import Commands

/// `meridian perf`: measurements with a report.
struct PerfCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "perf", abstract: "Benchmark publishing, consuming, replication and storage.",
    discussion: """
      Each benchmark reports throughput, latency (HdrHistogram), and the CPU time and peak memory of this process and \
      the servers. It also measures the machine's raw limits for comparison.

      Examples:

        meridian perf produce demo/perf/t --size 1kib --duration 20s
        meridian perf produce demo/perf/t --producers 8 --size 100 --no-batching
        meridian perf consume demo/perf/t --from earliest
        meridian perf replicate demo/orders/perf --from us --to eu --rate 1000
        meridian perf ledger --directory /data
        meridian perf bookie adds latency reads --directory /data
        meridian perf journal --directory /data/journal --size 128K
      """,
    subcommands: ClientCommand.benchmarks + [
      PerfLedgerCommand.self, PerfBookieCommand.self, PerfJournalCommand.self, BookieStartProbe.self,
      LedgerBookieProcess.self,
    ])
}
