import Catalog
import EventLoops
import Schemas
import Topics

/// Reads and changes the schemas of topics, under their policies. Thread-safe.
public final class SchemaAdmin: Sendable {
  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let protection: ProtectionSurvey

  init(context: BrokerContext, resolver: PolicyResolver, protection: ProtectionSurvey) {
    (self.context, self.resolver, self.protection) = (context, resolver, protection)
  }

  /// The topic's schema, or one version of it. Throws `schemaNotFound`.
  public func schema(of name: TopicName, version: Int64? = nil) async throws -> SchemaRecord {
    _ = try await resolver.namespacePolicies(name.namespace)
    let record: SchemaRecord?
    if let version {
      record = try await context.schemas.get(name, version: version)
    } else {
      record = try await context.schemas.latest(name)
    }
    guard let record else { throw BrokerError(.schemaNotFound, "Schema not found for topic \(name)") }
    return record
  }

  /// As ``schema(of:version:)``, but the latest version has the number that its messages are delivered with.
  func shownSchema(of name: TopicName, version: Int64?) async throws -> SchemaRecord {
    let record: SchemaRecord = try await schema(of: name, version: version)
    return version == nil && context.schemas.index.hasAliases
      ? try await context.schemas.stored(name).shown(record) : record
  }

  /// Every version of the topic's schema, oldest first.
  public func schemaVersions(of name: TopicName) async throws -> [SchemaRecord] {
    _ = try await resolver.namespacePolicies(name.namespace)
    return try await context.schemas.versions(name)
  }

  /// Registers a schema, also where producers may not bring a new one; one that is known keeps its version. Throws
  /// `incompatibleSchema`.
  @discardableResult
  public func postSchema(_ schema: SchemaDefinition, to name: TopicName) async throws -> SchemaRecord {
    try await schemaAdmission(of: name).register(schema, from: .upload)
  }

  func schemaAdmission(of name: TopicName, forReplication: Bool = false) async throws -> SchemaAdmission {
    try context.policies.requireNoRestore(of: name, forReplication: forReplication)
    let policies = try await resolver.effectivePolicies(name, resolver.namespacePolicies(name.namespace))
    let quorum: SchemaQuorum? = SchemaQuorum(
      policies, in: context.policies.localCluster, lease: context.loader.leases.lease(of: name.namespace),
      on: context.group.any())
    return SchemaAdmission(topic: name, schemas: context.schemas, policies: policies, quorum: quorum)
  }

  /// Deletes the topic's schema: marks it as deleted, or with `force` removes all versions. Returns the mark's version.
  @discardableResult
  public func deleteSchema(of name: TopicName, force: Bool) async throws -> Int64? {
    _ = try await resolver.namespacePolicies(name.namespace)
    try context.policies.requireNoRestore(of: name)
    // The deletion replicates.
    try await protection.requireUnprotected(name.partitionedTopic, to: "delete the schema of \(name)")
    return try await context.schemas.delete(name, force: force)
  }

  /// Why a schema could not be registered and the strategy in force; the reason is nil if it could.
  public func schemaObjection(
    to schema: SchemaDefinition, of name: TopicName
  ) async throws -> (reason: String?, strategy: SchemaCompatibilityStrategy) {
    let strategy: SchemaCompatibilityStrategy = try await schemaAdmission(of: name).strategy
    let reason = try await context.schemas.objection(name, to: schema, strategy: strategy)
    return (reason, strategy)
  }
}
