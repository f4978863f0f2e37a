import Catalog
import EventLoops
import MetadataStore
import Schemas

/// Follows the partition counts, topic policies and schemas of a namespace for the leader, so that a round neither lists
/// topics nor loses the time of a change. Thread-safe.
final class MetadataJournal: Sendable {
  private enum Source: CaseIterable, Sendable {
    case partitions, policies, schemas

    func prefix(_ namespace: NamespaceName) -> String {
      switch self {
      case .partitions: "\(PolicyKey.partitionedTopics)\(namespace)/persistent/"
      case .policies: "\(PolicyKey.topicPolicies)\(namespace)/persistent/"
      case .schemas: "\(SchemaStore.root)\(namespace)/"
      }
    }

    func topic(at key: String, in namespace: NamespaceName) -> TopicName? {
      let name: String? = key.dropFirst(prefix(namespace).count).split(separator: "/").first
        .flatMap { TopicName.decodeLocalName($0) }
      return name.flatMap { try? TopicName(domain: .persistent, namespace: namespace, localName: $0) }
    }
  }

  private struct State {
    var watches: [Task<Void, Never>] = []
    var isWatching: Bool = false
    /// The changed topics that have not been read yet, with the time of the change.
    var unread: [TopicName: Int64] = [:]
    var changes: PackBuilder = .init()
    /// Written, but in no recorded manifest yet.
    var packs: [PackReference] = []
    /// The base for which everything was saved; nil if a change may have been missed since.
    var scannedBase: Int64?
  }

  private static let batchSize: Int = 32

  private let namespace: NamespaceName
  private let policies: PolicyStore
  private let schemas: SchemaRegistry
  private let loop: any EventLoop
  private let timeout: TimeAmount
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())
  private let reading: ConcurrencyLimit = .init(1)

  init(of namespace: NamespaceName, policies: PolicyStore, timeout: TimeAmount, on loop: any EventLoop) {
    (self.namespace, self.policies, self.timeout, self.loop) = (namespace, policies, timeout, loop)
    schemas = SchemaRegistry(metadata: policies.metadata)
  }

  /// Returns the packs with the changes since ``didRecord()``, or with everything if `base` is new. Calls must not overlap.
  /// - Parameter atMs: dates a copy of everything. The round must cover this time, or its window would end without the copy.
  func save(into series: SeriesStore, base: Int64, atMs: Int64) async throws -> [PackReference] {
    if !state.withLockedValue({ $0.isWatching }) { try await watch() }
    try await readChanges()
    let changes: PackBuilder = state.withLockedValue { $0.changes }
    if !changes.isEmpty {
      let pack: PackReference = try await write(changes, into: series)
      state.withLockedValue { state in
        let later: ArraySlice<SavedMetadata> = state.changes.index.metadata.dropFirst(changes.index.metadata.count)
        state.changes = later.reduce(into: PackBuilder()) { $0.add($1) }
        state.packs.append(pack)
      }
    }
    if state.withLockedValue({ exchange(&$0.scannedBase, with: base) }) != base {
      do {
        let packs: [PackReference] = try await scan(into: series, atMs: atMs)
        state.withLockedValue { $0.packs += packs }
      } catch {
        rescan()
        throw error
      }
    }
    return state.withLockedValue { $0.packs }
  }

  func didRecord() { state.withLockedValue { $0.packs = [] } }

  func rescan() { state.withLockedValue { $0.scannedBase = nil } }

  func stop() { for task in state.withLockedValue({ exchange(&$0.watches, with: []) }) { task.cancel() } }

  private func watch() async throws {
    let earlier: [Task<Void, Never>] = state.withLockedValue { $0.watches }
    stop()
    for task in earlier { await task.value }
    var streams: [AsyncStream<MetadataEvent>] = []
    for source in Source.allCases {
      streams.append(try await policies.metadata.watch(prefix: source.prefix(namespace)))
    }
    state.withLockedValue { ($0.isWatching, $0.scannedBase) = (true, nil) }
    let watches: [Task<Void, Never>] = zip(Source.allCases, streams).map { source, events in
      Task(on: loop) { await self.follow(events, of: source) }
    }
    state.withLockedValue { $0.watches = watches }
  }

  private func follow(_ events: AsyncStream<MetadataEvent>, of source: Source) async {
    for await event in events {
      guard let topic = source.topic(at: event.key, in: namespace) else { continue }
      let isFirst: Bool = state.withLockedValue { state in
        defer { state.unread[topic] = WallClock.nowMs() }
        return state.unread.isEmpty
      }
      // After a failure, the next round reads everything.
      if isFirst { Task(on: loop) { try? await self.readChanges() } }
    }
    state.withLockedValue { $0.isWatching = false }
  }

  private func readChanges() async throws {
    try await reading.withSlot {
      var unread: ArraySlice<(key: TopicName, value: Int64)> =
        state.withLockedValue { exchange(&$0.unread, with: [:]) }.sorted { $0.key < $1.key }[...]
      defer { if !unread.isEmpty { rescan() } }
      while !unread.isEmpty, !state.withLockedValue({ $0.changes.isFull }) {
        let batch: [SavedMetadata] = try await unread.prefix(Self.batchSize).concurrentMap {
          try await self.read($0.key, Source.allCases, atMs: $0.value)
        }
        state.withLockedValue { for saved in batch { $0.changes.add(saved) } }
        unread = unread.dropFirst(batch.count)
      }
    }
  }

  private func scan(into series: SeriesStore, atMs: Int64) async throws -> [PackReference] {
    var found: [TopicName: [Source]] = [:]
    for source in Source.allCases {
      for key in try await policies.metadata.keys(prefix: source.prefix(namespace)) {
        if let topic = source.topic(at: key, in: namespace) { found[topic, default: []].append(source) }
      }
    }
    let topics: [(key: TopicName, value: [Source])] = found.sorted { $0.key < $1.key }
    var (pack, packs): (PackBuilder, [PackReference]) = (PackBuilder(), [])
    for start in stride(from: 0, to: topics.count, by: Self.batchSize) {
      let batch: [SavedMetadata] = try await topics[start...].prefix(Self.batchSize).concurrentMap {
        try await self.read($0.key, $0.value, atMs: atMs)
      }
      for saved in batch { pack.add(saved) }
      if pack.isFull { packs.append(try await write(exchange(&pack, with: PackBuilder()), into: series)) }
    }
    pack.endMetadataScan(ofMs: atMs)
    return try await packs + [write(pack, into: series)]
  }

  private func write(_ pack: PackBuilder, into series: SeriesStore) async throws -> PackReference {
    try await withTimeout(timeout, on: loop) { try await series.write(pack) }
  }

  private func read(_ topic: TopicName, _ sources: [Source], atMs: Int64) async throws -> SavedMetadata {
    var saved = SavedMetadata(topic: topic, atMs: atMs)
    if sources.contains(.partitions),
      let whole = try await policies.read(.partitionedTopic(topic), PartitionedTopicMetadata.self)
    {
      (saved.partitions, saved.properties) = (whole.partitions, whole.properties ?? [:])
    }
    if sources.contains(.policies), let stored = try await policies.read(.topicPolicies(topic), TopicPolicyRecord.self)
    {
      var record = TopicPolicyRecord()
      (record.local, record.global) = (stored.local, stored.global)
      // They can contain credentials.
      (record.local.offloadPolicies, record.global.offloadPolicies) = (nil, nil)
      saved.policies = record
    }
    if sources.contains(.schemas) {
      let set: SchemaSet = try await schemas.stored(topic)
      saved.schemas = (set.numbered + set.aliases).map { SavedSchema($0) }
    }
    return saved
  }
}
