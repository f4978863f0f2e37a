import ClientCommands
import Commands
import EventLoops
import FoundationEssentials
import Glibc
import Ledgers
import MetadataStore
import Telemetry

/// `meridian perf ledger`: what one bad bookie of three does to publishing.
struct PerfLedgerCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ledger", abstract: "Measure write latency on three bookies while one is stopped or slow.",
    discussion: """
      Runs three bookie processes in a temporary directory under --directory. Each entry is written to all three and \
      acknowledged by two. Healthy rounds alternate with rounds in which one bookie is paused by a signal or syncs \
      100 times more slowly. Latency is measured from the time at which each entry was scheduled to be sent.

      Example: meridian perf ledger --directory /data --rate 2000 --size 1K
      """)

  @Option(help: ArgumentHelp("Directory on the disk to benchmark.", valueName: "dir")) var directory = "."
  @Option(help: "Entries per second.") var rate = 2000.0
  @Option(help: ArgumentHelp("Size of each entry.", valueName: "size")) var size = SizeArgument(1024)
  @Option(help: ArgumentHelp("Duration of each round.", valueName: "duration")) var duration = "8s"
  @Option(help: "Number of measurement rounds for each scenario (healthy, stopped or slow bookie).") var rounds = 2
  @Option(help: "How many times longer the slow bookie takes to sync its disk.") var slowness = 100.0
  @Flag(help: "Print JSON (schemaVersion 1).") var json = false
  @OptionGroup var tables: TableOptions = TableOptions(PerfFigures.table)

  func validate() throws {
    guard DurationArgument(argument: duration) != nil else {
      throw ValidationError("invalid duration `\(duration)`: expected e.g. 8s or 500ms")
    }
    guard rate > 0, rounds > 0, slowness >= 1, size.bytes > 0, size.bytes <= 4 << 20 else {
      throw ValidationError("--rate and --rounds must be positive, --slowness 1 or more, --size between 1 and 4M")
    }
  }

  private enum Round: String, CaseIterable {
    case healthy
    case stopped = "one stopped"
    case slow = "one slow"
  }

  func run() async throws {
    ProgressLine.begin("Running the benchmark", json: json)
    let root = "\(directory)/.meridian-perf-\(getpid())"
    // Files that stay behind do not spoil the measurement.
    defer { try? FileManager.default.removeItem(atPath: root) }
    try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
    let metadata = try await RocksDBStore.open(path: root + "/metadata")
    var bookies: [LedgerBookieProcess.Handle] = []
    defer { for bookie in bookies { bookie.end() } }
    for number in 1...3 {
      let name = "bookie-\(number)"
      let bookie = try await onThread { try LedgerBookieProcess.Handle(name: name, directory: "\(root)/\(name)") }
      bookies.append(bookie)
      _ = try await metadata.put(
        "/bookies/available/\(name)", Array("{\"host\":\"127.0.0.1\",\"port\":\(bookie.port)}".utf8))
    }
    let group = MultiThreadedEventLoopGroup.sized(1)
    var latencies: [Round: Histogram<UInt64>] = [:]
    for round in 0..<rounds {
      ProgressLine.update(round, of: rounds, "rounds")
      for kind in Round.allCases {
        let victim = bookies[round % bookies.count]
        let median = latencies[.healthy]?.valueAtPercentile(50) ?? 1000
        let outcome = try await measure(metadata, group) { [slowness] in
          switch kind {
          case .healthy: break
          case .stopped: victim.pause(true)
          case .slow: victim.slowDown(microseconds: Int(Double(median) * slowness))
          }
        }
        victim.pause(false)
        victim.slowDown(microseconds: 0)
        if let failure = outcome.failure { throw CommandFailure("\(kind.rawValue): \(failure)") }
        latencies[kind, default: LatencyRecorder.empty()].add(outcome.latency)
        // What the victim did not get meanwhile comes to it now.
        try await pause(for: .seconds(3))
      }
    }
    try await metadata.close()
    try report(latencies).print(json: json, layout: tables.layout)
  }

  private func measure(
    _ metadata: RocksDBStore, _ group: MultiThreadedEventLoopGroup, _ atStart: @escaping @Sendable () -> Void
  ) async throws -> LedgerLoad.Outcome {
    var logger = Logger(label: "perf")
    logger.logLevel = .error
    // A client of its own: it knows nothing of what was wrong in the round before.
    let client = LedgerClient(metadata: metadata, group: group, logger: logger)
    let ledger = try await client.createLedger(
      LedgerOptions(ensembleSize: 3, writeQuorumSize: 3, ackQuorumSize: 2), on: group.next())
    let load = LedgerLoad(ledger, payloadBytes: size.bytes, rate: rate)
    let time = Duration.nanoseconds(DurationArgument(argument: duration)?.amount.nanoseconds ?? 0)
    let outcome = try await load.run(warmup: .seconds(2), measured: time, atStart: atStart)
    try await client.shutdown()
    return outcome
  }

  private func report(_ latencies: [Round: Histogram<UInt64>]) -> PerfFigures {
    var figures = PerfFigures(settings: [
      "rate": String(rate), "size": String(size.bytes), "rounds": String(rounds), "ensemble": "3",
      "writeQuorum": "3", "ackQuorum": "2",
    ])
    func value(_ kind: Round, _ percentile: Double) -> Double {
      Double(latencies[kind]?.valueAtPercentile(percentile) ?? 0) / 1000
    }
    for percentile in [50.0, 99, 99.9] {
      let name = percentile == 99.9 ? "p99.9" : "p\(Int(percentile))"
      figures.add("ledger", "publish healthy \(name)", value(.healthy, percentile), "ms")
      for kind in [Round.stopped, .slow] {
        figures.add(
          "ledger", "publish \(kind.rawValue) \(name)", value(kind, percentile), "ms",
          against: ("healthy", value(.healthy, percentile)), target: percentile == 99 ? .atMost(1.2) : nil)
      }
    }
    figures.add("ledger", "entries measured", latencies.values.reduce(0) { $0 + Double($1.totalCount) }, "")
    return figures
  }
}
