import Commands
import EventLoops
import FoundationEssentials
import Glibc
import Mesh
import PulsarClient

/// What all measurements share.
struct PerfOptions: ParsableArguments {
  @Option(help: ArgumentHelp("Duration of the measurement.", valueName: "duration")) var duration = "10s"
  @Option(help: ArgumentHelp("Warm-up time, excluded from the results.", valueName: "duration")) var warmup = "2s"
  @Option(help: "Number of client event loops; defaults to one per CPU core.") var threads: Int?
  @Option(
    help: "Process id of a server whose CPU and memory to report; repeatable. Defaults to the local mesh's processes.")
  var pid: [Int32] = []
  @Option(help: ArgumentHelp("Data directory of the local mesh.", valueName: "dir")) var data = ".meridian"
  @Option(help: ArgumentHelp("Directory in which to measure the disk's raw performance.", valueName: "dir"))
  var diskDir = "."
  @Flag(inversion: .prefixedNo, help: "Measure raw disk and network performance first, as a baseline.") var limits =
    true
  @Flag(help: "Print JSON (schemaVersion 1).") var json = false
  @OptionGroup var tables: TableOptions = TableOptions(PerfReport.table)

  func validate() throws {
    for text in [duration, warmup] where DurationArgument(argument: text) == nil {
      throw ValidationError("invalid duration `\(text)`: expected e.g. 10s or 500ms")
    }
    guard measured > .zero else { throw ValidationError("--duration must be greater than 0") }
    if let threads, threads < 1 { throw ValidationError("--threads must be 1 or more") }
  }

  var measured: Duration { .nanoseconds(DurationArgument(argument: duration)?.amount.nanoseconds ?? 0) }
  var warming: Duration { .nanoseconds(DurationArgument(argument: warmup)?.amount.nanoseconds ?? 0) }

  func makeGroup() -> MultiThreadedEventLoopGroup { MultiThreadedEventLoopGroup.sized(threads) }

  /// The mesh that runs from `--data`, if one does.
  func meshStatus() async -> MeshStatus? {
    let directory = MeshDirectory(path: URL(fileURLWithPath: data).standardizedFileURL.path)
    return try? await LocalMesh(directory: directory, group: MultiThreadedEventLoopGroup.singleton).status()
  }

  /// Begins to count what this process and the servers use.
  func startUsage(_ mesh: MeshStatus?) throws -> [ProcessUsage] {
    var usages: [ProcessUsage] = []
    if let own = ProcessUsage(name: "client", pid: getpid()) { usages.append(own) }
    for pid in pid {
      guard let usage = ProcessUsage(name: "server", pid: pid) else {
        throw CommandFailure("process \(pid) does not exist or is not accessible")
      }
      usages.append(usage)
    }
    if pid.isEmpty {
      for region in mesh?.regions ?? [] {
        if let pid = region.pid, let usage = ProcessUsage(name: region.name, pid: pid) { usages.append(usage) }
      }
    }
    return usages
  }

  /// The limits of the disk, for entries of this size.
  func machineLimits(entryBytes: Int) async throws -> MachineLimits {
    var machine = MachineLimits(cores: System.coreCount)
    guard limits else { return machine }
    let probe = DiskProbe(directory: diskDir)
    let rounds = try await probe.rounds(bytes: entryBytes, for: .milliseconds(1500))
    machine.batchBytes = entryBytes
    machine.syncWritesPerSecond = rounds
    machine.syncWriteMegabytesPerSecond = rounds * Double(entryBytes) / 1e6
    machine.syncs4KiBPerSecond = try await probe.rounds(bytes: 4096, for: .milliseconds(1500))
    return machine
  }

  /// Lets the warm-up pass, then measures.
  ///
  /// - Returns: seconds that were measured, and what the processes used.
  func measure(
    _ interrupt: Interrupt, mesh: MeshStatus?, recorders: [LatencyRecorder]
  ) async throws -> (seconds: Double, processes: [ProcessUsage.Report]) {
    await interrupt.wait(atMost: warming)
    let usages = try startUsage(mesh)
    for recorder in recorders { recorder.begin() }
    let start = ContinuousClock.now
    await interrupt.wait(atMost: measured)
    for recorder in recorders { recorder.end() }
    return ((ContinuousClock.now - start).inSeconds, usages.compactMap { $0.report() })
  }
}

/// What a measurement publishes.
struct PerfLoadOptions: ParsableArguments {
  @Option(help: "Number of topics. If there is more than one, a suffix (-0, -1, ...) is appended to the name of each.")
  var topics = 1
  @Option(help: "Number of producers per topic.") var producers = 1
  @Option(help: "Total messages per second across all producers; unlimited by default.") var rate: Double?
  @Option(help: ArgumentHelp("Size of each message.", valueName: "size")) var size = SizeArgument(1024)
  @Option(help: "Maximum in-flight messages per producer.") var maxPending = 1000
  @OptionGroup(title: "Batches") var batching: BatchingOptions

  func validate() throws {
    guard topics > 0, producers > 0, maxPending > 0 else {
      throw ValidationError("--topics, --producers and --max-pending must be 1 or more")
    }
    if let rate, !(rate > 0) { throw ValidationError("--rate must be greater than 0") }
  }

  func names(_ topic: String) -> [String] {
    topics == 1 ? [topic] : (0..<topics).map { "\(topic)-\($0)" }
  }

  var configuration: ProducerConfiguration {
    var configuration = batching.configuration
    configuration.maxPendingMessages = maxPending
    return configuration
  }

  /// Bytes that go to the disk in one entry.
  var entryBytes: Int {
    let inBatch = min(batching.batchMaxBytes.bytes, batching.batchMaxMessages * size.bytes)
    return max(1, batching.batching ? max(size.bytes, inBatch) : size.bytes)
  }

  var settings: [String: String] {
    [
      "topics": String(topics), "producers": String(producers), "rate": rate.map { String($0) } ?? "max",
      "size": String(size.bytes), "batching": batching.batching ? "\(batching.batchMaxBytes.bytes)" : "no",
      "compression": "\(batching.compression)", "maxPending": String(maxPending),
    ]
  }
}
