import Catalog
import Schemas

/// Checks the schema of a producer or consumer against those of its topic, persistent or not.
package struct SchemaAdmission: Sendable {
  private let topic: TopicName
  private let schemas: SchemaRegistry
  private let policies: EffectivePolicies
  private let quorum: SchemaQuorum?

  package init(topic: TopicName, schemas: SchemaRegistry, policies: EffectivePolicies, quorum: SchemaQuorum? = nil) {
    (self.topic, self.schemas, self.policies, self.quorum) = (topic, schemas, policies, quorum)
  }

  /// The schemas of system topics change with Pulsar's releases, whatever the namespace requires of applications.
  package var strategy: SchemaCompatibilityStrategy {
    topic.isSystemTopic ? .alwaysCompatible : policies.schemaCompatibility
  }

  private var allowsAutoUpdate: Bool { topic.isSystemTopic || policies.applied.isAllowAutoUpdateSchema }

  /// Registers the producer's schema and returns its version; nil if it has none.
  func admit(_ spec: ProducerSpec) async throws -> [UInt8]? {
    try await version(of: spec.schema, from: spec.schemaSource)
  }

  /// The version that messages of this schema carry; nil for plain bytes.
  package func version(of schema: SchemaDefinition?, from source: SchemaSource) async throws -> [UInt8]? {
    if let schema { return try await register(schema, from: source).versionBytes }
    if source == .client, policies.isSchemaValidationEnforced, try await schemas.latest(topic) != nil {
      throw BrokerError(
        .incompatibleSchema, "Producers cannot connect or send message without a schema to topics with a schema")
    }
    return nil
  }

  /// Throws unless the consumer can read the topic. On an unused topic, its schema becomes the first version. On a topic
  /// in use it does not, because that could lock out the producers.
  ///
  /// - Parameter isInUse: whether the topic has messages, or clients that rely on its schema.
  func admit(_ spec: SubscribeSpec, isInUse: () async throws -> Bool) async throws {
    guard let schema = spec.schema, schema.type != .autoConsume, schema.type != .none else { return }
    // Applications rely on non-persistent topics admitting every consumer.
    guard topic.isPersistent || policies.isSchemaCompatibilityChosen else { return }
    // In this order: a client that attaches concurrently registers its schema before it counts as a user.
    let isInUse: Bool = try await isInUse()
    let history: SchemaHistory = SchemaHistory(try await schemas.allVersions(topic))
    if history.versions.isEmpty, !isInUse, allowsAutoUpdate {
      _ = try await register(schema, from: .client)
    } else {
      try history.admitConsumer(schema, strategy: strategy)
    }
  }

  package func register(_ schema: SchemaDefinition, from source: SchemaSource) async throws -> SchemaRecord {
    let record: SchemaRecord = try await schemas.register(
      topic, schema, from: source, strategy: strategy, allowsAutoUpdate: allowsAutoUpdate,
      exemptsPulsar: policies.applied[PolicyTable.shared.isAllowAutoUpdateSchemaWithReplicator])
    if source == .client || source == .upload {
      // For ServiceNotReady, some clients close the connection that their other topics share.
      try await quorum?.confirm(record, of: topic, in: schemas, failingAs: source == .client ? .persistence : .notReady)
    }
    return record
  }
}

extension ProducerSpec {
  package var schemaSource: SchemaSource { stream != nil ? .region : isFromReplicator ? .pulsarReplicator : .client }
}

extension BrokerError {
  static func ambiguousSchema(_ version: Int64, of topic: TopicName) -> BrokerError {
    BrokerError(
      .notAllowed,
      "The message uses schema version \(version), which the regions of topic \(topic) define differently: "
        + "send it again with a new producer")
  }
}
