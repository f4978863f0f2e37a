import Bytes
import Catalog
import FoundationEssentials
import PulsarWire
import Schemas

/// A topic or a partitioned topic that a restore creates.
package struct RestoredTopic: Codable, Sendable {
  private struct Schema: Codable, Sendable {
    let version: Int64
    let type: Int
    let data: String
    let properties: [String: String]
    let timestampMs: Int64
    let isDeleted: Bool
  }

  package let name: TopicName
  /// 0 for a topic without partitions.
  package let partitions: Int
  package let properties: NameMap<String>
  package let policies: TopicPolicies?
  private let schemas: [Schema]

  /// - Parameter schemas: ``SchemaSet/history``, or all stored records with the aliases last.
  package init(
    _ name: TopicName, partitions: Int = 0, properties: NameMap<String> = [:], policies: TopicPolicies? = nil,
    schemas: [SchemaRecord] = []
  ) {
    (self.name, self.partitions, self.properties, self.policies) = (name, partitions, properties, policies)
    var seen: Set<SchemaSet.Meaning> = []
    self.schemas = schemas.filter { seen.insert($0.meaning).inserted }.map {
      Schema(
        version: $0.meaning.version, type: $0.schema.type.rawValue, data: Data($0.schema.data).base64EncodedString(),
        properties: $0.schema.properties, timestampMs: $0.timestampMs, isDeleted: $0.isDeleted)
    }
  }

  /// The topic itself, or its partitions.
  var logs: [TopicName] { partitions > 0 ? (0..<partitions).map(name.partition) : [name] }

  /// The records have no author, because the region that numbered them may no longer exist.
  func schemaHistory() throws -> [SchemaRecord] {
    try schemas.map {
      guard SchemaNumbering.valid.contains($0.version), let type = ProtoSchema.TypeEnum(rawValue: $0.type),
        let data = Data(base64Encoded: $0.data)
      else {
        throw BrokerError.badRequest(
          "Invalid schema version \($0.version) of \(name): expected 0 to 2^62, a known type and data in Base64")
      }
      return SchemaRecord(
        version: $0.version, schema: SchemaDefinition(type: type, data: Array(data), properties: $0.properties),
        timestampMs: $0.timestampMs, isDeleted: $0.isDeleted)
    }
  }
}

/// A subscription of one restored log. Entries are numbered from 0, in the order in which they were appended.
package struct RestoredSubscription: Codable, Hashable, Sendable {
  package struct PartialBatch: Codable, Hashable, Sendable {
    package var entry: Int64
    /// A set bit is an unacknowledged message.
    package var remaining: [Int64]

    package init(entry: Int64, remaining: [Int64]) { (self.entry, self.remaining) = (entry, remaining) }
  }

  package var name: String
  package var properties: NameMap<String>
  package var isReplicated: Bool
  /// Whether its replication is turned off, whatever the namespace's policy is.
  package var isExempt: Bool
  package var acknowledged: [Range<Int64>]
  package var partial: [PartialBatch]

  package init(
    _ name: String, properties: NameMap<String> = [:], isReplicated: Bool = false, isExempt: Bool = false,
    acknowledged: [Range<Int64>] = [], partial: [PartialBatch] = []
  ) {
    (self.name, self.properties, self.isReplicated, self.isExempt) = (name, properties, isReplicated, isExempt)
    (self.acknowledged, self.partial) = (acknowledged, partial)
  }
}

/// The request that begins or resumes a restore.
package struct RestoreStart: Codable, Sendable {
  let order: RestoreOrder
  /// For a namespace that the restore creates.
  let policies: NamespacePolicies?
}

/// What the owner of a log does once all entries are appended. Each step can be repeated.
package enum RestoreStep: Codable, Sendable {
  /// Reads some more entries back.
  case digest(after: RestoreDigest)
  case subscribe(subscription: RestoredSubscription)
  case finish(isCompacted: Bool, isTerminated: Bool)
}

package struct RestoreAnswer: Codable, Sendable {
  /// False if the request must be repeated or continued.
  var isDone: Bool = true
  /// After an append, how many entries the log has.
  var entries: Int64?
  var digest: RestoreDigest?
}
