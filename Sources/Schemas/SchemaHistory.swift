import Catalog

/// Who registers a schema.
package enum SchemaSource: Sendable {
  case client
  /// The admin API.
  case upload
  /// A Meridian region's link.
  case region
  /// A replicator of Apache Pulsar.
  case pulsarReplicator

  var isReplication: Bool { self == .region || self == .pulsarReplicator }
}

/// The versions of a topic's schema since its last deletion, and the decisions that depend on them.
package struct SchemaHistory: Sendable {
  /// Oldest first.
  package let versions: [SchemaRecord]

  package init(_ records: [SchemaRecord]) {
    versions = Array(records.dropFirst(records.lastIndex(where: \.isDeleted).map { $0 + 1 } ?? 0))
  }

  /// The version with the same bytes, which remains usable even if it is invalid.
  package func identical(to schema: SchemaDefinition) -> SchemaRecord? {
    versions.last { $0.schema.isIdentical(to: schema) }
  }

  /// The version with the same bytes or, failing that, the same meaning.
  package func version(of schema: SchemaDefinition) -> SchemaRecord? {
    identical(to: schema) ?? equivalent(to: ParsedSchema(schema))
  }

  /// Returns the version that the schema already has, or nil if it may be added.
  /// - Parameter exemptsPulsar: whether Pulsar's replicators add versions without `allowsAutoUpdate`; nil for only the first.
  package func admit(
    _ schema: SchemaDefinition, from source: SchemaSource, strategy: SchemaCompatibilityStrategy,
    allowsAutoUpdate: Bool = true, exemptsPulsar: Bool? = nil
  ) throws(BrokerError) -> SchemaRecord? {
    if let known = identical(to: schema) { return known }
    let new: ParsedSchema = ParsedSchema(schema)
    let mayAdd: Bool =
      switch source {
      case .client: allowsAutoUpdate
      case .upload, .region: true
      case .pulsarReplicator: allowsAutoUpdate || (exemptsPulsar ?? versions.isEmpty)
      }
    if let known = equivalent(to: new) {
      // Verification compares the bytes of each message's schema between regions, so a replica keeps its spelling.
      return source.isReplication && mayAdd ? nil : known
    }
    guard mayAdd else {
      throw BrokerError(.incompatibleSchema, "Schema not found and schema auto updating is disabled.")
    }
    let compared: [SchemaRecord] = strategy.checksEveryVersion ? versions : Array(versions.suffix(1))
    if !source.isReplication, let reason = new.malformation {
      // A definition that cannot be compared must not pass for compatible.
      guard new.needsNoInterpretation,
        strategy == .alwaysCompatible || !compared.contains(where: { ParsedSchema($0.schema).isComparable })
      else { throw BrokerError(.invalidSchema, reason) }
    }
    if !source.isReplication { try SchemaLimits.check(properties: schema.properties) }
    for old in compared {
      try require(new, after: old, strategy, source.isReplication ? .lenient : .strict)
    }
    return nil
  }

  /// Throws unless a consumer with this schema may read the topic.
  package func admitConsumer(_ schema: SchemaDefinition, strategy: SchemaCompatibilityStrategy) throws(BrokerError) {
    guard strategy != .alwaysCompatible, let latest = versions.last else { return }
    if latest.schema.isIdentical(to: schema) { return }
    let new: ParsedSchema = ParsedSchema(schema)
    let own: SchemaRecord? = identical(to: schema)
    if own == nil, let reason = new.malformation, !new.needsNoInterpretation,
      ParsedSchema(latest.schema).malformation == nil
    {
      throw BrokerError(.invalidSchema, reason)
    }
    let readsAll: Bool = strategy == .backwardTransitive || strategy == .fullTransitive
    for old in readsAll ? versions : [latest] {
      do {
        try require(new, after: old, readsAll ? strategy : .backward, .strict)
      } catch {
        // Versions that were accepted together under earlier rules do not lock out each other's consumers.
        guard let own, Self.conflict(own, old, under: strategy) else { throw error }
        try require(new, after: latest, .backward, .lenient)
      }
    }
  }

  private func equivalent(to new: ParsedSchema) -> SchemaRecord? {
    versions.first { $0.schema.type == new.definition.type && ParsedSchema($0.schema).isEquivalent(to: new) }
  }

  private static func conflict(_ a: SchemaRecord, _ b: SchemaRecord, under strategy: SchemaCompatibilityStrategy)
    -> Bool
  {
    let (older, newer): (SchemaRecord, SchemaRecord) = a.version < b.version ? (a, b) : (b, a)
    return SchemaCompatibility(strategy: strategy)
      .objection(to: ParsedSchema(newer.schema), after: ParsedSchema(older.schema)) != nil
  }

  private func require(
    _ new: ParsedSchema, after old: SchemaRecord, _ strategy: SchemaCompatibilityStrategy, _ rules: SchemaRules
  ) throws(BrokerError) {
    let check: SchemaCompatibility = SchemaCompatibility(strategy: strategy, rules: rules)
    guard let reason = check.objection(to: new, after: ParsedSchema(old.schema)) else { return }
    throw BrokerError(.incompatibleSchema, "Incompatible schema: \(reason) (compared with version \(old.version))")
  }
}
