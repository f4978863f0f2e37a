import Bookie
import ClientCommands
import Commands
import MeshHealth

/// `meridian perf journal`: how fast a disk makes bytes durable, and how near a bookie's journal comes to it.
struct PerfJournalCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "journal", abstract: "Benchmark synced writes and the bookie journal on a disk.",
    discussion: "Example: meridian perf journal --directory /data/journal --size 128K --count 2000")

  @Option(help: "An existing directory on the disk to measure. Test files are removed afterwards.")
  var directory = "."
  @Option(help: ArgumentHelp("Size of each synced write.", valueName: "size")) var size = SizeArgument(4096)
  @Option(help: "Number of synced writes to make with each write method that is compared.") var count = 1000
  @Flag(help: "Print the report as JSON.") var json = false
  @OptionGroup var tables: TableOptions = TableOptions(Self.table)

  private static let table: Table = Table([
    ("METHOD", .left), ("MB/s", .right), ("P25 us", .right), ("P50 us", .right), ("P99 us", .right),
    ("OF BEST", .right),
  ])

  func validate() throws {
    guard size.bytes > 0, size.bytes <= 64 << 20 else { throw ValidationError("--size must be between 1 and 64M.") }
    guard count > 0 else { throw ValidationError("--count must be positive.") }
  }

  func run() async throws {
    ProgressLine.begin("Running the benchmark", json: json)
    let (directory, bytes, count) = (directory, size.bytes, count)
    let results = try await onThread {
      try JournalBenchmark.run(directory: directory, batchBytes: bytes, batches: count)
    }
    let best = results.filter { !$0.name.hasPrefix("journal") }.map(\.bytesPerSecond).max() ?? 0
    if json {
      let rows = results.map { result in
        """
        {"name":"\(result.name)","batchBytes":\(result.batchBytes),"batches":\(result.batches),\
        "bytesPerSecond":\(Int(result.bytesPerSecond)),"p25us":\(Int(result.quartileMicroseconds)),"p50us":\(Int(result.medianMicroseconds)),\
        "p99us":\(Int(result.p99Microseconds))}
        """
      }
      Output.json("[\(rows.joined(separator: ",\n"))]")
      return
    }
    print("\(count) synced writes of \(bytes) bytes each")
    if Terminal.isOutputTerminal || tables.layout.sort != nil {
      var table: Table = Self.table
      for result in results {
        let times: [Double] = [result.quartileMicroseconds, result.medianMicroseconds, result.p99Microseconds]
        let share: String = best > 0 ? Humanize.fixed(result.bytesPerSecond / best * 100, digits: 0) + " %" : "-"
        let rate: String = Humanize.fixed(result.bytesPerSecond / 1e6, digits: 1)
        table.add([result.name, rate] + times.map { Humanize.fixed($0, digits: 0) } + [share])
      }
      return table.print(tables.layout)
    }
    // Scripts parse these lines.
    for result in results {
      let name = result.name + String(repeating: " ", count: max(0, 36 - result.name.count))
      let times = [
        ("p25", result.quartileMicroseconds), ("p50", result.medianMicroseconds), ("p99", result.p99Microseconds),
      ].map { "\($0) \(Self.column($1, digits: 0, width: 7))" }.joined(separator: "  ")
      let share =
        best > 0 ? "  \(Self.column(result.bytesPerSecond / best * 100, digits: 0, width: 3)) % of the best" : ""
      print("\(name)\(Self.column(result.bytesPerSecond / 1e6, digits: 1, width: 8)) MB/s  \(times) us\(share)")
    }
  }

  private static func column(_ value: Double, digits: Int, width: Int) -> String {
    let text = Humanize.fixed(value, digits: digits)
    return String(repeating: " ", count: max(0, width - text.count)) + text
  }
}
