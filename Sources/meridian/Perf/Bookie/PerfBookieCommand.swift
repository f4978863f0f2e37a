import ClientCommands
import Commands
import EventLoops
import FoundationEssentials
import Glibc

/// `meridian perf bookie`: one bookie, driven through sockets.
struct PerfBookieCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "bookie", abstract: "Benchmark one bookie and compare it with the raw disk.",
    discussion: """
      Starts a bookie in this process, in a temporary directory under --directory. Load threads drive it through \
      sockets, and their CPU time is counted separately from the bookie's. Each result is shown next to a raw \
      measurement of the same disk from the same run.

        adds       maximum throughput of pipelined writers, and CPU time per entry (also with --address)
        latency    latency of one add at a time, compared with one write and fdatasync (also with --address)
        reads      sequential read of a ledger from a cold disk, compared with reading its files as dd does
        tail       entries read as soon as they are written; none should be read from disk
        isolation  adds at a steady rate while a client reads old entries at full speed
        restart    journal replay, compared with reading the journal files
        ledgers    startup time and memory per ledger of a bookie with many ledgers

      Examples:

        meridian perf bookie adds latency --directory /data
        meridian perf bookie ledgers --ledgers 1000000
      """)

  enum Measurement: String, CaseIterable, ExpressibleByArgument {
    case adds, latency, reads, tail, isolation, restart, ledgers
  }

  @Argument(help: "Benchmarks to run: \(Measurement.allCases.map(\.rawValue).joined(separator: ", ")).")
  var measurements: [Measurement] = [.adds, .latency, .reads, .tail, .isolation, .restart]
  @Option(help: ArgumentHelp("Directory on the disk to benchmark.", valueName: "dir")) var directory = "."
  @Option(help: ArgumentHelp("Benchmark the bookie at this address instead of starting one.", valueName: "host:port"))
  var address: String?
  @Option(help: "Process id of the bookie at --address, for measuring its CPU time.") var pid: Int32?
  @Option(help: "Id of the ledger to write at --address; it must not exist there.") var ledger: Int64 = 1 << 40
  @Option(help: ArgumentHelp("How long to measure write throughput.", valueName: "duration")) var duration = "10s"
  @Option(help: ArgumentHelp("Warm-up time, excluded from the results.", valueName: "duration")) var warmup = "2s"
  @Option(help: ArgumentHelp("Size of each entry written, excluding its 36-byte header.", valueName: "size"))
  var size = SizeArgument(100)
  @Option(help: "Number of writer connections, each with its own ledger.") var writers = 4
  @Option(help: "Maximum number of unacknowledged writes per connection.") var window = 5000
  @Option(help: "Entries to write per second in the `isolation` test, which measures how reads affect write latency.")
  var rate = 10_000.0
  @Option(
    help: ArgumentHelp("Size of each entry that is read or replayed in the read and restart tests.", valueName: "size"))
  var readSize = SizeArgument(4096)
  @Option(help: ArgumentHelp("Total bytes to read from disk.", valueName: "size"))
  var readBytes = SizeArgument(1 << 30)
  @Option(help: ArgumentHelp("Size of the journal to replay in the `restart` test.", valueName: "size"))
  var journalBytes = SizeArgument(512 << 20)
  @Option(help: "Number of ledgers to create in the `ledgers` test, which measures startup time and memory use.")
  var ledgers = 1_000_000
  @Option(help: "Number of bookie event loops; defaults to one per CPU core.") var threads: Int?
  @Flag(help: "Print JSON (schemaVersion 1).") var json = false
  @OptionGroup var tables: TableOptions = TableOptions(PerfFigures.table)

  func validate() throws {
    for text in [duration, warmup] where DurationArgument(argument: text) == nil {
      throw ValidationError("invalid duration `\(text)`: expected e.g. 10s or 500ms")
    }
    guard size.bytes > 0, size.bytes <= 4 << 20, readSize.bytes > 0, readSize.bytes <= 1 << 20 else {
      throw ValidationError("--size must be between 1 and 4M, --read-size between 1 and 1M")
    }
    guard writers > 0, (1...30_000).contains(window), rate > 0, ledgers > 0, threads ?? 1 > 0 else {
      throw ValidationError(
        "--writers, --rate, --ledgers and --threads must be positive, and --window must be from 1 to 30000")
    }
    guard readBytes.bytes >= 64 << 20, journalBytes.bytes >= 16 << 20 else {
      throw ValidationError("--read-bytes must be 64M or more, --journal-bytes 16M or more")
    }
    if address != nil {
      guard BookieAddress(address ?? "") != nil else { throw ValidationError("--address must be host:port") }
      guard measurements.allSatisfy({ $0 == .adds || $0 == .latency }) else {
        throw ValidationError("only the `adds` and `latency` benchmarks can be run with --address")
      }
    }
  }

  var measured: Duration { Self.duration(duration) }
  var warming: Duration { Self.duration(warmup) }

  private static func duration(_ text: String) -> Duration {
    .nanoseconds(DurationArgument(argument: text)?.amount.nanoseconds ?? 0)
  }

  func run() async throws {
    ProgressLine.begin("Running the benchmark", json: json)
    let root = "\(directory)/.meridian-perf-\(getpid())"
    // Files that stay behind do not spoil the measurement.
    defer { try? FileManager.default.removeItem(atPath: root) }
    try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
    let run = BookieMeasurements(options: self, root: root, group: MultiThreadedEventLoopGroup.sized(threads))
    for measurement in measurements {
      if !json { Output.note("\(measurement.rawValue) ...\n") }
      switch measurement {
      case .adds: try await run.adds()
      case .latency: try await run.latency()
      case .reads: try await run.reads()
      case .tail: try await run.tail()
      case .isolation: try await run.isolation()
      case .restart: try await run.restart()
      case .ledgers: try await run.ledgers()
      }
    }
    try run.figures.print(json: json, layout: tables.layout)
  }
}
