import AdminAPI
import Bytes
import Catalog
import Failover
import Inputs
import JSONCoding

/// What one region has of everything that a mesh file can declare.
struct RegionSnapshot: Sendable {
  struct Namespace: Sendable {
    var policies: NamespacePolicies
    var sync: PolicySyncReport?
    var home: NamespaceHome?
    var sharedAddress: SharedAddress?
    /// By issuing region.
    var issuers: [String: SharedIssuer] = [:]
    var enforcedDeny: [String] = []
    var topics: [TopicPolicyEntry] = []

    /// Whether policy sync leaves a key of the namespace, or of a topic, to this region.
    func overrides(_ key: String, of topic: TopicName?) -> Bool {
      guard let topic else { return sync?.overrides.has(key) == true }
      return sync?.topics?["\(topic)"]?.overrides.has(key) == true
    }
  }

  let name: String
  var isWitness: Bool = false
  /// Its records of the other regions and witnesses.
  var clusters: [String: ClusterData] = [:]
  var peers: [String: PeerRegion] = [:]
  var trust: RegionTrust?
  /// The limits of its links, in bytes per second.
  var bandwidth: [String: Int64] = [:]
  /// Whether a link from a region with the same CA needs a grant.
  var needsGrants: Bool = false
  /// The roles that links authenticate with, apart from the names of regions.
  var replicatorRoles: [String] = []
  var offer: CredentialOffer?
  var defaults: BrokerDefaults = BrokerDefaults()
  var tenants: [String: TenantInfo] = [:]
  var namespaces: [NamespaceName: Namespace] = [:]
  /// By namespace.
  var votes: [String: AutoFailoverState] = [:]
  /// The enforced residency rules of whole tenants.
  var enforcedDeny: [String: [String]] = [:]
  /// Nil unless a plan may store a shared address.
  var addresses: AddressInventory?
  /// Why namespaces that it lists could not be read.
  var unreadable: [NamespaceName: String] = [:]

  func vote(on namespace: NamespaceName) -> AutoFailoverState? { votes["\(namespace)"] }

  func destinations(of namespace: NamespaceName) -> [String] {
    namespaces[namespace]?.policies.replicationClusters.filter { $0 != name } ?? []
  }

  /// Whether every region has this namespace without anyone having asked for it, and nobody has changed it here.
  func isUntouchedDefault(_ namespace: NamespaceName) throws -> Bool {
    let values: NameMap<JSONValue> = try settings(of: namespace)
    return Self.builtInTenants.contains(namespace.tenant)
      && ["default", "functions", "system"].contains(namespace.localName)
      && destinations(of: namespace).isEmpty && values.keys.allSatisfy { NamespaceSetting($0).isImplied(among: values) }
  }

  static let builtInTenants: [String] = ["public", "pulsar"]
}

extension RegionSnapshot {
  /// - Parameters:
  ///   - detailed: the namespaces whose sync, failover and credentials matter; nil for all.
  ///   - only: the one namespace to read, with its tenant; nil for all.
  init(
    reading region: RegionClient, detailed: Set<NamespaceName>?, evenIfClosed: Bool = false, only: NamespaceName? = nil
  ) async throws {
    self.init(name: region.name)
    let witnesses: [String] = try await region.witnesses()
    isWitness = witnesses.contains(name)
    for other in try await region.otherMembers() {
      clusters[other] = try await region.find(AdminPath.pulsar(["clusters", other]))
      guard !isWitness, !witnesses.contains(other) else { continue }
      bandwidth[other] = try await Self.bandwidth(from: region, to: other)
    }
    guard !isWitness else { return }
    // Replication that starts before the refill would store new messages ahead of the old ones.
    if !evenIfClosed, let closure: RegionClosure = try await region.find(AdminPath.meridian(["closure"])),
      closure.isClosed
    {
      throw MeshError(
        "region \(name) is closed for a rebuild, and is left to `meridian mesh rebuild FILE --region \(name)` or `meridian replication refill`. "
          + "To go on without a refill: meridian replication open --region \(name)")
    }
    let settings: [String: String] = try await region.settings()
    defaults = BrokerDefaults(settings)
    needsGrants = JoiningRegion.Authentication(settings).needsGrants
    replicatorRoles = ListText.read(settings["replicatorRoles"] ?? "").compactMap {
      $0.split(separator: "=", maxSplits: 1).dropFirst().first.map(String.init)
    }
    peers = try await region.find(AdminPath.meridian(["peers"])) ?? [:]
    trust = try await region.find(AdminPath.meridian(["trust"]))
    offer = try await region.find(AdminPath.meridian(["credentials"]))
    let states: [AutoFailoverState] = try await region.find(AdminPath.meridian(["failover", "auto"])) ?? []
    for state in states { votes[state.namespace] = state }
    var names: [NamespaceName] = []
    for tenant in try await region.get(AdminPath.pulsar(["tenants"]), as: [String].self)
    where tenant != CanaryName.namespace.tenant && tenant == (only?.tenant ?? tenant) {
      tenants[tenant] = try await region.find(AdminPath.pulsar(["tenants", tenant]))
      enforcedDeny[tenant] = try await region.find(
        AdminPath.pulsar(["tenants", tenant, NamespaceSetting.enforcedDeny]))
      let listed: [String]? = try await region.find(AdminPath.pulsar(["namespaces", tenant]))
      names += try (listed ?? []).map { try NamespaceName($0) }.filter { only == nil || $0 == only }
    }
    let results: [Result<Namespace?, any Error>] = await names.results {
      try await Self.namespace($0, in: region, isDetailed: detailed?.contains($0) ?? true)
    }
    for (namespace, result) in zip(names, results) {
      do { namespaces[namespace] = try result.get() } catch { unreadable[namespace] = "\(error)" }
    }
    // Throws if the whole region has stopped answering.
    if !unreadable.isEmpty { _ = try await region.otherClusters() }
  }

  private static func namespace(_ name: NamespaceName, in region: RegionClient, isDetailed: Bool) async throws
    -> Namespace?
  {
    guard let policies: NamespacePolicies = try await region.find(AdminPath.namespace(name)) else { return nil }
    var namespace: Namespace = Namespace(policies: policies)
    namespace.enforcedDeny = try await region.find(AdminPath.namespace(name, NamespaceSetting.enforcedDeny)) ?? []
    namespace.topics = try await region.find(AdminPath.topicPolicies(name)) ?? []
    guard isDetailed else { return namespace }
    namespace.sync = try await region.policySync(of: name)
    let failover: FailoverState? = try await region.find(AdminPath.failover(name))
    (namespace.home, namespace.sharedAddress) = (failover?.home, failover?.sharedAddress)
    namespace.issuers = try await region.sharedIssuers(of: name)
    return namespace
  }

  private static func bandwidth(from region: RegionClient, to other: String) async throws -> Int64? {
    let path: String = AdminPath.pulsar(["clusters", other, "replicationBandwidth"])
    do { return try await region.client.getOptional(path, as: BandwidthLimit.self)?.bytesPerSecond } catch {
      guard error.status == 404 || error.status == 405 else { throw region.failure(error) }
      return nil
    }
  }
}
