import Catalog
import MetadataStore

/// The brokers of a region and what each owns, as last seen.
package struct RegionMap: Sendable {
  struct Leader: Codable, Sendable {
    var broker: String
    var process: String
    /// Nil for a version that serves a region alone.
    var session: BrokerSession.ID?
  }

  var sessions: [BrokerSession.ID: BrokerSession] = [:]
  var tables: [NamespaceName: OwnerTable] = [:]
  var leadership: Leader?
  package internal(set) var rules = PlacementRules()
  package private(set) var isClosedToClients: Bool = false
  /// Of deleted keys too: answers overtake each other, and an older one must not bring a key back.
  private(set) var versions: [String: MetadataVersion] = [:]
  /// The version of each table in which a session last gained a range. A session sees each of its own losses, because it
  /// writes the handover itself.
  private(set) var gains: [NamespaceName: [BrokerSession.ID: MetadataVersion]] = [:]

  /// By name.
  package var brokers: [BrokerSession] { sessions.values.sorted { $0.broker < $1.broker } }

  package var leader: BrokerSession? { leadership?.session.flatMap { sessions[$0] } }

  package func has(_ session: BrokerSession.ID) -> Bool { sessions[session] != nil }

  /// The broker of an earlier version that has the whole region, if there is one.
  var soleBroker: String? { leadership.flatMap { $0.session == nil ? $0.broker : nil } }

  func holder(of topic: TopicName) -> OwnerTable.Holder { tables[topic.namespace]?[topic.bundleHash] ?? .init() }

  /// Where clients are sent; nil if a new owner has to be found first.
  func destination(_ holder: OwnerTable.Holder) -> BrokerSession? {
    sessions[holder.owner].map { owner in holder.next.flatMap { sessions[$0] } ?? owner }
  }

  package func destination(of topic: TopicName) -> BrokerSession? { destination(holder(of: topic)) }

  package func owner(of bundle: BundleName) -> BrokerSession? {
    tables[bundle.namespace].flatMap { sessions[$0[bundle.range.lower].owner] }
  }

  /// Whether each hash has a living owner, and none moves.
  package func isSettled(_ name: NamespaceName) -> Bool {
    tables[name]?.spans.allSatisfy { has($1.owner) && $1.next == nil } ?? false
  }

  /// Whether a session owns anything, or is about to.
  func isInUse(_ session: BrokerSession.ID) -> Bool {
    sessions[session] != nil
      && tables.values.contains { $0.spans.contains { $1.owner == session || $1.next == session } }
  }

  /// Takes a key's record, or with nil its deletion. Returns whether that was news.
  mutating func apply(_ key: String, _ record: MetadataRecord?, version: MetadataVersion) throws -> Bool {
    if let known = versions[key], record == nil ? version < known : version <= known { return false }
    if key == RegionKeys.leader {
      leadership = try record?.decoded()
    } else if key == RegionKeys.closure {
      isClosedToClients = record != nil
    } else if key == RegionKeys.rules {
      rules = try PlacementRules(record)
    } else if key.hasPrefix(RegionKeys.sessions) {
      let session: BrokerSession? = try record?.decoded()
      sessions = sessions.filter { RegionKeys.sessions + $0.value.broker != key }
      if let session { sessions[session.id] = session }
    } else if key.hasPrefix(RegionKeys.owners) {
      let name: NamespaceName = try NamespaceName(String(key.dropFirst(RegionKeys.owners.count)))
      let table: OwnerTable? = try record.map(OwnerTable.init)
      let gainers: Set<BrokerSession.ID> = table?.gainers(since: tables[name] ?? OwnerTable()) ?? []
      let earlier: [BrokerSession.ID: MetadataVersion] = gains[name] ?? [:]
      gains[name] = table?.spans.map(\.holder.owner).reduce(into: [BrokerSession.ID: MetadataVersion]()) {
        $0[$1] = gainers.contains($1) ? version : earlier[$1]
      }
      tables[name] = table
    }
    versions[key] = version
    return true
  }
}
