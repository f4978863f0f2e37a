import EventLoops
import Ledgers
import MetadataStore
import ObjectStore
import TestSupport

@testable import Offload
@testable import TopicLog

/// What the brokers of an offload test share.
struct OffloadSite: Sendable {
  static let topic: String = "public/default/persistent/t"
  let ledgers: FakeLedgers = FakeLedgers()
  let metadata: MemoryMetadata = MemoryMetadata()
  let stores: [SimulatedObjectStore] = [SimulatedObjectStore(name: "sim://a"), SimulatedObjectStore(name: "sim://b")]
  /// Two ledgers, of which the first needs two parts.
  let messages: [String] = (0..<12).map { "m\($0)" + String(repeating: ".", count: 120) }

  var objects: [String] { stores.flatMap(\.keys) }
  var unfinished: Int { stores.reduce(0) { $0 + $1.unfinished } }
  var garbage: [String] {
    metadata.state.withLockedValue { $0.records.keys.filter { $0.hasPrefix("/offload-garbage/") } }
  }

  /// Stores the messages in closed ledgers on the bookies.
  func fill() async throws {
    for batch in [messages[..<10], messages[10...]] {
      let log: TopicLog = try await TopicLog.fake(ledgers, metadata)
      for message in batch { _ = try await log.append(message) }
      try await log.close()
    }
  }
}

/// A broker that can crash or stall before or after each of its writes to metadata, ledger deletions and store requests.
final class OffloadingBroker: Sendable {
  enum Fault: CaseIterable, Sendable {
    /// One step fails.
    case error
    /// Every step from then on fails.
    case crash
    /// Every step from then on waits for ``resume()``.
    case stall
  }

  let site: OffloadSite
  private let destination: Int
  private let engine: OffloadEngine
  private let plan: NIOLockedValueBox<(fault: Fault, stepsLeft: Int)?> = NIOLockedValueBox(nil)

  init(_ site: OffloadSite, destination: Int = 0, incarnation: UInt64 = 1) {
    var configuration: OffloadEngine.Configuration = .init()
    (configuration.blockBytes, configuration.sweepGraceMs) = (400, 10_000)
    (self.site, self.destination) = (site, destination)
    engine = OffloadEngine(incarnation: incarnation, configuration: configuration, on: testLoops)
  }

  var hasMetFault: Bool { plan.withLockedValue { $0?.stepsLeft ?? 0 } < 0 }
  func inject(_ fault: Fault, after steps: Int) { plan.withLockedValue { $0 = (fault, steps) } }
  func resume() { plan.withLockedValue { $0 = nil } }

  /// The log offloads every closed ledger when asked to, and releases the bookies' copy at once.
  func open(_ configure: (inout TopicLogConfiguration) -> Void = { _ in }) async throws -> TopicLog {
    var configuration: TopicLogConfiguration = TopicLogConfiguration()
    (configuration.retentionTime, configuration.retentionSize) = (nil, nil)
    configuration.maintenanceInterval = .seconds(100_000)
    (configuration.offload.thresholdBytes, configuration.offload.deletionLagMs) = (0, 0)
    configure(&configuration)
    return try await TopicLog.open(
      name: OffloadSite.topic, provider: self, metadata: Metadata(broker: self), configuration: configuration,
      cache: EntryCacheBudget(limit: 0), on: testLoops.next(), logger: quiet, archives: self)
  }

  func archive(_ store: Int) -> ObjectArchive {
    let objects: SimulatedObjectStore = site.stores[store].hooked { _, _ in
      try await self.step(or: ObjectStoreError(.unavailable, "injected"))
    }
    return engine.archive(in: objects, store: objects.name)
  }

  /// What a region does periodically, once all grace periods have passed.
  @discardableResult
  func cleanUp() async throws -> SweepReport {
    try await pause(for: .milliseconds(OffloadGarbage.repeatAfterMs))
    try await OffloadGarbage(metadata: site.metadata, archives: self).collect()
    _ = try await archive(1).sweep(metadata: site.metadata)
    return try await archive(0).sweep(metadata: site.metadata)
  }

  private func step(or error: any Error) async throws {
    plan.withLockedValue { $0?.stepsLeft -= 1 }
    while let now = plan.withLockedValue({ $0 }), now.stepsLeft < 0 {
      switch now.fault {
      case .error where now.stepsLeft < -1: return
      case .error, .crash: throw error
      case .stall: try await pause(for: .seconds(1))
      }
    }
  }

  private func stepping<Value>(_ body: () async throws -> Value) async throws -> Value {
    try await step(or: MetadataError.storage("injected"))
    let value: Value = try await body()
    try await step(or: MetadataError.storage("injected"))
    return value
  }

  private final class Metadata: MetadataStore {
    let broker: OffloadingBroker
    var base: MemoryMetadata { broker.site.metadata }

    init(broker: OffloadingBroker) { self.broker = broker }

    func put(_ key: String, _ value: [UInt8], expected: ExpectedVersion, lease: MetadataLease?) async throws
      -> MetadataVersion
    {
      try await broker.stepping { try await base.put(key, value, expected: expected, lease: lease) }
    }

    func delete(_ key: String, expected: ExpectedVersion) async throws {
      try await broker.stepping { try await base.delete(key, expected: expected) }
    }

    func get(_ key: String) async throws -> MetadataRecord? { try await base.get(key) }
    func list(prefix: String, after: String?, limit: Int) async throws -> [MetadataRecord] {
      try await base.list(prefix: prefix, after: after, limit: limit)
    }
    func keys(prefix: String, after: String?, limit: Int) async throws -> [String] {
      try await base.keys(prefix: prefix, after: after, limit: limit)
    }
    func watch(prefix: String) async throws -> AsyncStream<MetadataEvent> { try await base.watch(prefix: prefix) }
    func grantLease(ttl: Duration) async throws -> MetadataLease { try await base.grantLease(ttl: ttl) }
    func nextSequence(_ name: String) async throws -> Int64 { try await base.nextSequence(name) }
    func close() async throws {}
  }
}

extension OffloadGarbage {
  func collect() async throws { for batch in try await dueBatches() { try await collect(batch) } }
}

extension OffloadingBroker: LedgerArchives {
  func destination(of topic: String) async throws -> any LedgerArchive { archive(destination) }
  func archive(holding ledger: ArchivedLedger) async throws -> any LedgerArchive {
    archive(ledger.store == "sim://a" ? 0 : 1)
  }
}

extension OffloadingBroker: LedgerProvider {
  func create(_ options: LedgerOptions, on loop: any EventLoop) async throws -> SegmentWriter {
    try await site.ledgers.create(options, on: loop)
  }
  func recover(_ id: Int64, on loop: any EventLoop) async throws -> SegmentReader {
    try await site.ledgers.recover(id, on: loop)
  }
  func open(_ id: Int64, on loop: any EventLoop) async throws -> SegmentReader {
    try await site.ledgers.open(id, on: loop)
  }
  func delete(_ id: Int64) async throws { try await stepping { try await site.ledgers.delete(id) } }
}
