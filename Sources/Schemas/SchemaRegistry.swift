import Catalog
import EventLoops
import FoundationEssentials
import MetadataStore
import PulsarWire

/// The schemas of every topic, kept in the metadata store: one record per version, never changed.
///
/// All partitions of a topic share its schemas.
package final class SchemaRegistry: Sendable {
  private let metadata: any MetadataStore
  /// The versions that were seen of each topic, for those who cannot wait.
  private let seen = NIOLockedValueBox<[String: Set<Int64>]>([:])

  package init(metadata: any MetadataStore) {
    self.metadata = metadata
  }

  /// Every version of the topic's schema since it was last deleted, oldest first.
  package func versions(_ topic: TopicName) async throws -> [SchemaRecord] {
    SchemaHistory(try await allVersions(topic)).versions
  }

  /// The topic's present schema; nil if it has none.
  package func latest(_ topic: TopicName) async throws -> SchemaRecord? {
    try await versions(topic).last
  }

  /// One version; nil if it does not exist. Versions from before a deletion can still be read: messages refer to them.
  package func get(_ topic: TopicName, version: Int64) async throws -> SchemaRecord? {
    guard let record = try await metadata.get(key(topic, version)) else { return nil }
    let schema = try decode(record)
    return schema.isDeleted ? nil : schema
  }

  /// The version of `schema`: an old one if it is known, else a new one if the rules allow it.
  /// Throws ``BrokerError`` (`incompatibleSchema`, `invalidSchema`).
  package func register(
    _ topic: TopicName, _ schema: SchemaDefinition, from source: SchemaSource, strategy: SchemaCompatibilityStrategy,
    allowsAutoUpdate: Bool
  ) async throws -> SchemaRecord {
    while true {
      let all = try await allVersions(topic)
      let known: SchemaRecord? = try SchemaHistory(all).admit(
        schema, from: source, strategy: strategy, allowsAutoUpdate: allowsAutoUpdate)
      if let known { return known }
      let record = SchemaRecord(
        version: (all.last?.version ?? -1) + 1, schema: schema, timestampMs: WallClock.nowMs(), isDeleted: false)
      if try await add(topic, record) { return record }
    }
  }

  /// Adds the versions that another region has accepted, under the same numbers. Returns false if a number is in use for
  /// another schema, which stored messages may refer to.
  package func restore(_ topic: TopicName, _ records: [SchemaRecord]) async throws -> Bool {
    let present: [SchemaRecord] = try await allVersions(topic)
    guard zip(present, records).allSatisfy({ $0.schema.isIdentical(to: $1.schema) })
    else { return false }
    for record in records.dropFirst(present.count) {
      guard try await add(topic, record) else { return false }
    }
    return true
  }

  /// Why `schema` may not follow the topic's present ones; nil if it may.
  package func objection(
    _ topic: TopicName, to schema: SchemaDefinition, strategy: SchemaCompatibilityStrategy
  ) async throws -> String? {
    let history: SchemaHistory = SchemaHistory(try await allVersions(topic))
    do {
      _ = try history.admit(schema, from: .upload, strategy: strategy)
      return nil
    } catch {
      return error.message
    }
  }

  /// Marks the topic's schema as deleted, or removes every version when `force` is set. Returns the version of the mark.
  @discardableResult
  package func delete(_ topic: TopicName, force: Bool) async throws -> Int64? {
    if force {
      for record in try await metadata.list(prefix: prefix(topic)) { try await metadata.delete(record.key) }
      seen.withLockedValue { $0[prefix(topic)] = nil }
      return nil
    }
    while true {
      guard let last = try await allVersions(topic).last, !last.isDeleted else { return nil }
      let mark = SchemaRecord(
        version: last.version + 1, schema: SchemaDefinition(type: .none, data: []), timestampMs: WallClock.nowMs(),
        isDeleted: true)
      if try await add(topic, mark) { return mark.version }
    }
  }

  /// Whether a version exists; nil if the topic's versions have to be read first, by ``versions(_:)``.
  ///
  /// - Parameter topic: the topic as ``prefix(_:)`` names it.
  package func hasVersion(_ version: Int64, of topic: String) -> Bool? {
    seen.withLockedValue { $0[topic]?.contains(version) }
  }

  /// Learns of the versions that other brokers add, until the watch ends.
  package func follow() async throws {
    let events = try await metadata.watch(prefix: "/schemas/")
    func read(_ topic: String) async throws {
      let versions = try await metadata.list(prefix: topic).map(decode).filter { !$0.isDeleted }.map(\.version)
      seen.withLockedValue { $0[topic]?.formUnion(versions) }
    }
    for topic in seen.withLockedValue({ Array($0.keys) }) { try await read(topic) }
    for await event in events where event.kind == .put {
      guard let slash = event.key.lastIndex(of: "/") else { continue }
      let topic = String(event.key[...slash])
      if seen.withLockedValue({ $0[topic] != nil }) { try await read(topic) }
    }
  }

  // MARK: Records

  private struct Stored: Codable {
    var type: Int
    var data: Data
    var properties: [String: String]
    var timestampMs: Int64
    var isDeleted: Bool
  }

  /// Every version, oldest first, with the marks of deletions.
  package func allVersions(_ topic: TopicName) async throws -> [SchemaRecord] {
    let all = try await metadata.list(prefix: prefix(topic)).map(decode).sorted { $0.version < $1.version }
    noteSeen(all, of: topic)
    return all
  }

  private func noteSeen(_ records: [SchemaRecord], of topic: TopicName) {
    // Nothing is taken back: a version may have been added since these were read.
    seen.withLockedValue {
      $0[prefix(topic), default: []].formUnion(records.lazy.filter { !$0.isDeleted }.map(\.version))
    }
  }

  private func add(_ topic: TopicName, _ record: SchemaRecord) async throws -> Bool {
    let stored = Stored(
      type: record.schema.type.rawValue, data: Data(record.schema.data), properties: record.schema.properties,
      timestampMs: record.timestampMs, isDeleted: record.isDeleted)
    do {
      try await metadata.put(key(topic, record.version), Array(JSONEncoder().encode(stored)), expected: .absent)
      noteSeen([record], of: topic)
      return true
    } catch MetadataError.versionMismatch {
      return false
    }
  }

  private func decode(_ record: MetadataRecord) throws -> SchemaRecord {
    guard let text = record.key.split(separator: "/").last, let version = Int64(text),
      let stored = try? JSONDecoder().decode(Stored.self, from: Data(record.value))
    else { throw BrokerError(.metadata, "The schema record \(record.key) is damaged") }
    return SchemaRecord(
      version: version,
      schema: SchemaDefinition(
        type: ProtoSchema.TypeEnum(rawValue: stored.type) ?? .none, data: Array(stored.data),
        properties: stored.properties), timestampMs: stored.timestampMs, isDeleted: stored.isDeleted)
  }

  /// What the keys of the topic's versions begin with.
  package func prefix(_ topic: TopicName) -> String {
    let whole = topic.partitionedTopic
    return "/schemas/\(whole.namespace)/\(whole.encodedLocalName)/"
  }

  private func key(_ topic: TopicName, _ version: Int64) -> String {
    let digits = String(version)
    return prefix(topic) + String(repeating: "0", count: max(0, 19 - digits.count)) + digits
  }
}
