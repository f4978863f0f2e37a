import Catalog
import FoundationEssentials
import MetadataStore
import PulsarWire

/// The keys and values of schemas in the metadata store. A topic is identified by the ``prefix(_:)`` of its versions.
package struct SchemaStore: Sendable {
  package static let root: String = "/schemas/"
  private static let notesRoot: String = "/schema-notes/"
  /// One empty record for each topic that has aliases, so that a starting broker finds them.
  private static let aliasedRoot: String = "/schema-aliases/"
  package static let roots: [String] = [root, notesRoot, aliasedRoot]

  private static let pageSize: Int = 1000

  private struct Stored: Codable {
    var type: Int
    var data: Data
    var properties: [String: String]
    var timestampMs: Int64
    var isDeleted: Bool
    var author: SchemaAuthor?
    var aliasOf: Int64?
  }

  private let metadata: any MetadataStore

  init(_ metadata: any MetadataStore) { self.metadata = metadata }

  static func prefix(_ topic: TopicName) -> String {
    let whole: TopicName = topic.partitionedTopic
    return "\(root)\(whole.namespace)/\(whole.encodedLocalName)/"
  }

  static func split(_ key: String) -> (prefix: String, version: Int64)? {
    guard let slash = key.lastIndex(of: "/"), let version = Int64(key[slash...].dropFirst()) else { return nil }
    return (String(key[...slash]), version)
  }

  /// The topic of a key or a prefix. A non-persistent topic shares the schemas of the persistent one with its name.
  package static func topic(at key: String) -> TopicName? {
    let parts: [Substring] = key.split(separator: "/")
    guard parts.count >= 4, let name = TopicName.decodeLocalName(parts[3]) else { return nil }
    return try? TopicName(domain: .persistent, namespace: NamespaceName("\(parts[1])/\(parts[2])"), localName: name)
  }

  // MARK: Versions

  func watch() async throws -> AsyncStream<MetadataEvent> { try await metadata.watch(prefix: Self.root) }

  func read(_ prefix: String) async throws -> SchemaSet {
    SchemaSet(try await metadata.list(prefix: prefix).map(decode))
  }

  func read(_ prefix: String, version: Int64) async throws -> SchemaRecord? {
    try await metadata.get(key(prefix, version)).map(decode)
  }

  /// Some of the topics that have schemas; empty after the last one.
  func topics(in namespace: NamespaceName, after: TopicName?) async throws -> [TopicName] {
    let keys: [String] = try await metadata.keys(
      prefix: "\(Self.root)\(namespace)/", after: after.map { key(Self.prefix($0), .max) }, limit: Self.pageSize)
    var seen: Set<TopicName> = []
    return keys.compactMap(Self.topic).filter { seen.insert($0).inserted }
  }

  /// Returns false if the number is in use.
  func add(_ record: SchemaRecord, to prefix: String) async throws -> Bool {
    let stored: Stored = Stored(
      type: record.schema.type.rawValue, data: Data(record.schema.data), properties: record.schema.properties,
      timestampMs: record.timestampMs, isDeleted: record.isDeleted, author: record.author, aliasOf: record.aliasOf)
    let bytes: [UInt8] = Array(try JSONEncoder().encode(stored))
    guard bytes.count <= MetadataKey.maximumValueLength else {
      throw BrokerError(
        .invalidSchema,
        "The schema is too large to store: in Base64 and with its properties it has \(bytes.count) bytes, but at most "
          + "\(MetadataKey.maximumValueLength) are allowed")
    }
    if record.aliasOf != nil { try await metadata.put(key(prefix, in: Self.aliasedRoot), []) }
    do {
      try await metadata.put(key(prefix, record.version), bytes, expected: .absent)
      return true
    } catch MetadataError.versionMismatch {
      return false
    }
  }

  func remove(_ version: Int64, of prefix: String) async throws { try await metadata.delete(key(prefix, version)) }

  /// The stored numbers, even if their records are damaged.
  func numbers(of prefix: String) async throws -> [Int64] {
    try await metadata.keys(prefix: prefix).compactMap { Self.split($0)?.version }
  }

  func aliasedPrefixes() async throws -> [String] {
    try await metadata.keys(prefix: Self.aliasedRoot).map { "\(Self.root)\($0.dropFirst(Self.aliasedRoot.count))/" }
  }

  func unlistAliases(of prefix: String) async throws { try await metadata.delete(key(prefix, in: Self.aliasedRoot)) }

  // MARK: Notes

  func restoreMark() async throws -> Int64? { try await RestoreMark.read(in: metadata) }

  func notes(of prefix: String) async throws -> SchemaNotes {
    try notes(in: await metadata.get(key(prefix, in: Self.notesRoot)))
  }

  func updateNotes(of prefix: String, _ change: (inout SchemaNotes) -> Void) async throws {
    try await metadata.update(key(prefix, in: Self.notesRoot)) { record in
      var notes: SchemaNotes = try notes(in: record)
      change(&notes)
      return notes == SchemaNotes() ? nil : Array(try JSONEncoder().encode(notes))
    }
  }

  func replaceNotes(of prefix: String, with notes: SchemaNotes?) async throws {
    try await metadata.update(key(prefix, in: Self.notesRoot)) { _ in
      try notes.map { Array(try JSONEncoder().encode($0)) }
    }
  }

  func forgetTopics(deletedBeforeMs limit: Int64) async throws {
    var page: [MetadataRecord] = []
    repeat {
      page = try await metadata.list(prefix: Self.notesRoot, after: page.last?.key, limit: Self.pageSize)
      for record in page where try notes(in: record).topicDeletedAtMs ?? .max < limit {
        try await updateNotes(of: "\(Self.root)\(record.key.dropFirst(Self.notesRoot.count))/") {
          if $0.topicDeletedAtMs ?? .max < limit { $0.topicDeletedAtMs = nil }
        }
      }
    } while page.count == Self.pageSize
  }

  // MARK: Coding

  private func notes(in record: MetadataRecord?) throws -> SchemaNotes {
    guard let record else { return SchemaNotes() }
    guard let notes = try? JSONDecoder().decode(SchemaNotes.self, from: Data(record.value)) else {
      throw BrokerError(.metadata, "The schema record \(record.key) is damaged")
    }
    return notes
  }

  private func decode(_ record: MetadataRecord) throws -> SchemaRecord {
    // The next version must fit, also where regions skip numbers.
    guard let version = Self.split(record.key)?.version, version < SchemaNumbering.valid.upperBound / 2 * 3,
      let stored = try? JSONDecoder().decode(Stored.self, from: Data(record.value))
    else { throw BrokerError(.metadata, "The schema record \(record.key) is damaged") }
    var decoded: SchemaRecord = SchemaRecord(
      version: version,
      schema: SchemaDefinition(
        type: ProtoSchema.TypeEnum(rawValue: stored.type) ?? .none, data: Array(stored.data),
        properties: stored.properties), timestampMs: stored.timestampMs, isDeleted: stored.isDeleted)
    (decoded.author, decoded.aliasOf) = (stored.author, stored.aliasOf)
    return decoded
  }

  private func key(_ prefix: String, in root: String) -> String { root + prefix.dropFirst(Self.root.count).dropLast() }

  private func key(_ prefix: String, _ version: Int64) -> String {
    let digits: String = String(version)
    return prefix + String(repeating: "0", count: max(0, 19 - digits.count)) + digits
  }
}
