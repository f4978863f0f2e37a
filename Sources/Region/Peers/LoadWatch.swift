import Admin
import Bookie
import Broker
import Catalog
import EventLoops
import Ledgers
import Statistics
import Telemetry
import TopicLog

/// Finds this broker's bottleneck and the disks that fill up, for health and metrics. Thread-safe.
final class LoadWatch: Sendable {
  private struct Sample {
    let seconds: Double
    let usage: StorageQueue.Usage
    let lacksMemory: Bool
  }

  private struct State {
    var samples: [Sample] = []
    var sampledAt: NIODeadline = .now()
    var forecasts: [String: DiskForecast] = [:]
    var writers: [String: Double] = [:]
  }

  static let interval: TimeAmount = .seconds(2)
  private static let samplesKept: Int = 5
  private static let writerMemorySeconds: Double = 300
  /// If loops take this long to start a request whose turn has come, they lack CPU time.
  private static let slowStart: TimeAmount = .milliseconds(2)

  private let broker: Broker
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(of broker: Broker) { self.broker = broker }

  func sample() {
    let (usage, bookies, now): (StorageQueue.Usage, [BookieInfo], NIODeadline) = (
      broker.storage.takeUsage(), broker.bookies, .now()
    )
    state.withLockedValue { state in
      let seconds: Double = Double((now - exchange(&state.sampledAt, with: now)).nanoseconds) / 1e9
      state.samples =
        state.samples.suffix(Self.samplesKept - 1) + [
          Sample(seconds: seconds, usage: usage, lacksMemory: broker.storage.readMemory.hasWaiters)
        ]
      state.writers = state.writers.mapValues { $0 / (1 + seconds / Self.writerMemorySeconds) }.filter { $0.value >= 1 }
      for (tenant, bytes) in usage.bytes {
        state.writers[tenant, default: 0] += Double(bytes.written) / Self.writerMemorySeconds
      }
      let before: [String: DiskForecast] = exchange(&state.forecasts, with: [:])
      for bookie in bookies {
        guard let free = bookie.freeDiskBytes, let total = bookie.totalDiskBytes else { continue }
        state.forecasts[bookie.id, default: before[bookie.id] ?? DiskForecast()].observe(
          free: free, total: total, now: now)
      }
    }
  }

  var current: RegionLoad? {
    let state: State = state.withLockedValue { $0 }
    let written: Double = state.writers.values.reduce(0, +)
    var (disks, isCause): ([RegionLoad.FillingDisk], Bool) = ([], false)
    for (bookie, forecast) in state.forecasts {
      guard let seconds = forecast.secondsLeft(now: .now()), seconds < 86_400 else { continue }
      let isOwn: Bool = forecast.isCaused(byWrites: written)
      if isOwn || forecast.isLasting { disks.append(RegionLoad.FillingDisk(bookie: bookie, secondsLeft: seconds)) }
      isCause = isCause || isOwn
    }
    return RegionLoad(
      bottlenecks: bottlenecks(in: state.samples), disks: disks, writers: isCause ? state.writers : [:],
      protected: !disks.isEmpty || broker.bookies.contains(where: Self.lacksSpace) ? protectedNamespaces : [:])
  }

  /// A full disk has no forecast, because it no longer fills.
  private static func lacksSpace(_ bookie: BookieInfo) -> Bool {
    bookie.freeDiskBytes ?? .max < (bookie.totalDiskBytes ?? 0) / 10
      || bookie.problem?.hasPrefix(noSpaceProblem) == true
  }

  private var protectedNamespaces: [String: Int64] {
    broker.policies.namespaces().reduce(into: [:]) {
      $0[$1.description] = broker.policies.cachedPolicies(for: $1)?.protection?.keepSeconds
    }
  }

  var samples: [MetricSample] {
    let (load, storage, cluster): (RegionLoad?, StorageQueue, String) = (
      current, broker.storage, broker.policies.localCluster
    )
    let sizes: KeyValuePairs<String, Int> = [
      "meridian_storage_window_bytes": storage.windowBytes, "meridian_unstored_bytes": broker.unstoredBytes,
      "meridian_read_memory_bytes": storage.readMemory.bytesInUse,
      "meridian_read_memory_limit_bytes": storage.readMemory.limit,
    ]
    var all: [MetricSample] = sizes.map { MetricSample($0, Double($1), labels: [.init("cluster", cluster)]) }
    let (disk, cpu, memory): (String, String, String) = RegionLoad.Bottleneck.resources
    for resource in [disk, cpu, memory] {
      let found: RegionLoad.Bottleneck? = load?.bottlenecks.first { $0.resource == resource }
      all.append(
        MetricSample(
          "meridian_bottleneck", found == nil ? 0 : 1,
          labels: [
            .init("cluster", cluster), .init("resource", resource), .init("tenant", found?.heaviest?.tenant ?? ""),
          ]))
    }
    let writer: String = RegionLoad.User(heaviestOf: load?.writers ?? [:])?.tenant ?? ""
    for bookie in broker.bookies {
      let seconds: Double = load?.disks.first { $0.bookie == bookie.id }?.secondsLeft ?? .infinity
      all.append(
        MetricSample(
          "meridian_disk_full_seconds", seconds,
          labels: [.init("cluster", cluster), .init("bookie", bookie.id), .init("tenant", writer)]))
    }
    return all
  }

  private func bottlenecks(in samples: [Sample]) -> [RegionLoad.Bottleneck] {
    let seconds: Double = samples.reduce(0) { $0 + $1.seconds }
    var rates: [String: Double] = [:]
    for (tenant, bytes) in samples.flatMap(\.usage.bytes) {
      rates[tenant, default: 0] += Double(bytes.read + bytes.written) / seconds
    }
    func bottleneck(_ resource: String, _ user: RegionLoad.User?) -> RegionLoad.Bottleneck {
      RegionLoad.Bottleneck(resource: resource, broker: broker.ownership?.name, heaviest: user)
    }
    var found: [RegionLoad.Bottleneck] = []
    if Double(samples.reduce(0) { $0 + $1.usage.saturated.nanoseconds }) / 1e9 > seconds / 2 {
      let starts: Int64 = samples.reduce(1) { $0 + Int64($1.usage.starts.count) }
      let lacksCPU: Bool =
        samples.reduce(0) { $0 + $1.usage.starts.delay.nanoseconds } / starts > Self.slowStart.nanoseconds
      found.append(
        bottleneck(
          lacksCPU ? RegionLoad.Bottleneck.resources.cpu : RegionLoad.Bottleneck.resources.storage,
          RegionLoad.User(heaviestOf: rates)))
    }
    if samples.count(where: \.lacksMemory) > samples.count / 2 {
      found.append(bottleneck(RegionLoad.Bottleneck.resources.memory, nil))
    }
    return found
  }
}
