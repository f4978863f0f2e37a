import Catalog
import EventLoops
import MetadataStore
import Ownership
import Schemas

/// Gives the target of a planned failover every schema history, most of them while clients are still served.
///
/// Its progress is in the metadata store, so any broker can continue. Without valid progress, the last step sends everything.
///
/// Progress is invalid if it is incomplete, over ten minutes old or from another failover, or if other topics are now
/// replicated to the target.
struct SchemaHandover: Sendable {
  static let root: String = "/schema-handovers/"

  private struct Progress: Codable {
    /// Of the failover. A later one cannot rely on this progress, because the target may have lost its data.
    let epoch: Int
    let revision: Int
    /// The version of the metadata store at the start. Records with a higher one may have been missed.
    let since: Int64
    var lastKey: String?
    var finishedAtMs: Int64?
    /// The hashes of the topics that the target has not accepted.
    var unconfirmed: [Int64] = []
    /// A checksum of the records that were not replicated to the target, which shows a later change of the policies.
    var omitted: Int64 = 0
    /// The last keys of some pages. They divide the records into ranges that the last step reads at the same time, so any
    /// of them may be missing.
    var bounds: [String]?
  }

  private struct Remainder {
    var topics: [TopicName] = []
    var omitted: Int64 = 0
  }

  private static let readsAtOnce: Int = 16
  /// Keeps the stored progress small.
  private static let mostBounds: Int = 512
  private static let pageSize: Int = 250
  private static let mostUnconfirmed: Int = 10_000
  /// An interrupted failover can be continued much later.
  private static let validityMs: Int64 = 600_000

  private let metadata: any MetadataStore
  private let exchange: SchemaExchange
  private let namespace: NamespaceName
  private let target: String
  private let home: NamespaceHome

  /// - Parameter home: the record of the failover, in any of its steps.
  init(of namespace: NamespaceName, to target: String, in home: NamespaceHome, by broker: Broker) {
    metadata = broker.context.metadata
    exchange = broker.schemaExchange
    (self.namespace, self.target, self.home) = (namespace, target, home)
  }

  private var prefix: String { "\(SchemaStore.root)\(namespace)/" }
  private var key: String { "\(Self.root)\(namespace)/\(target)" }

  /// Sends one page of histories. Returns whether there is nothing more to do before clients are stopped.
  func prepare(isFirst: Bool) async throws -> Bool {
    if isFirst {
      guard try await !page(after: nil).isEmpty else { return true }
      let start: MetadataVersion = try await metadata.put(key, [])
      return try await advance(Progress(epoch: home.epoch, revision: home.revision, since: start.rawValue), from: start)
    }
    guard let record = try await metadata.get(key), let progress = decode(record), progress.finishedAtMs == nil else {
      return true
    }
    return try await advance(progress, from: record.version)
  }

  /// Sends what has changed or is unconfirmed. Throws if the target does not answer.
  func finish() async throws {
    if let topics = try await remaining() {
      _ = try await exchange.send(topics, in: namespace, to: target, isNeeded: true)
    } else {
      _ = try await exchange.send(namespace, to: target, isNeeded: true)
    }
  }

  private func advance(_ stored: Progress, from version: MetadataVersion) async throws -> Bool {
    var progress: Progress = stored
    let records: [MetadataRecord] = try await page(after: progress.lastKey)
    var topics: Set<TopicName> = []
    for record in records where record.version.rawValue <= progress.since {
      guard let topic = SchemaStore.topic(at: record.key) else { continue }
      if isReplicated(topic) { topics.insert(topic) } else { progress.omitted &+= Self.hash(topic) }
    }
    let refused: Set<TopicName> = try await exchange.offer(topics.sorted(), in: namespace, to: target, isNeeded: true)
    progress.unconfirmed += refused.sorted().map { Self.hash($0) }
    guard progress.unconfirmed.count <= Self.mostUnconfirmed else { return true }
    if records.count == Self.pageSize, let last = records.last, progress.bounds?.count ?? 0 < Self.mostBounds {
      progress.bounds = (progress.bounds ?? []) + [last.key]
    }
    if let last = records.last { progress.lastKey = last.key } else { progress.finishedAtMs = WallClock.nowMs() }
    let bytes: [UInt8] = try PolicyJSON.encode(progress)
    _ = try await metadata.put(key, bytes, expected: .exactly(version))
    return records.isEmpty
  }

  /// Nil if any history may be missing.
  private func remaining() async throws -> [TopicName]? {
    guard let stored = try await metadata.get(key), let progress = decode(stored),
      let finishedAtMs = progress.finishedAtMs, finishedAtMs > WallClock.nowMs() - Self.validityMs
    else { return nil }
    let unconfirmed: Set<Int64> = Set(progress.unconfirmed)
    let bounds: [String?] = progress.bounds ?? []
    let parts: [Remainder] = try await Array(zip([nil] + bounds, bounds + [nil])).concurrentMap(
      atOnce: Self.readsAtOnce
    ) {
      try await remainder(after: $0.0, through: $0.1, since: progress.since, unconfirmed: unconfirmed)
    }
    guard parts.reduce(0, { $0 &+ $1.omitted }) == progress.omitted else { return nil }
    return Set(parts.flatMap(\.topics)).sorted()
  }

  private func remainder(after first: String?, through last: String?, since: Int64, unconfirmed: Set<Int64>)
    async throws -> Remainder
  {
    var (part, records): (Remainder, [MetadataRecord]) = (Remainder(), [])
    repeat {
      // "!" sorts before every character of a key.
      records = try await metadata.list(
        prefix: prefix, after: records.last?.key ?? first, before: last.map { $0 + "!" }, limit: 2 * Self.pageSize)
      for record in records {
        guard let topic = SchemaStore.topic(at: record.key) else { continue }
        let isNew: Bool = record.version.rawValue > since
        if !isReplicated(topic) {
          if !isNew { part.omitted &+= Self.hash(topic) }
        } else if isNew || unconfirmed.contains(Self.hash(topic)) {
          part.topics.append(topic)
        }
      }
    } while records.count == 2 * Self.pageSize
    return part
  }

  /// Nil if it is damaged, or belongs to another failover.
  private func decode(_ record: MetadataRecord) -> Progress? {
    guard let progress = try? PolicyJSON.decode(Progress.self, from: record.value, what: "schema handover"),
      progress.epoch == home.epoch, progress.revision == home.revision
    else { return nil }
    return progress
  }

  private func page(after last: String?) async throws -> [MetadataRecord] {
    try await metadata.list(prefix: prefix, after: last, limit: Self.pageSize)
  }

  private func isReplicated(_ topic: TopicName) -> Bool { exchange.destinations(of: topic).contains(target) }

  private static func hash(_ topic: TopicName) -> Int64 { Int64(topic.bundleHash) + 1 }
}
