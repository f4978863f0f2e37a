import Catalog
import Failover
import Statistics

/// The state of a region before it stops replicating with some others.
struct LeavingRegion: Sendable {
  var name: String
  /// The regions that it separates from.
  var others: [String]
  var clusters: [String] = []
  var peers: [String: PeerRegion] = [:]
  /// Only when the regions separate entirely.
  var tenants: [String: TenantInfo] = [:]
  var namespaces: [NamespaceName: NamespacePolicies] = [:]
  var topicPolicies: [NamespaceName: [TopicPolicyEntry]] = [:]
  /// The regions that each namespace syncs its policies with.
  var syncRegions: [NamespaceName: [String]] = [:]
  var homes: [NamespaceName: NamespaceHome] = [:]
  var sharedAddresses: [NamespaceName: SharedAddress] = [:]
  /// The regions whose credentials each namespace accepts.
  var issuers: [NamespaceName: [String]] = [:]
  /// The voters of each namespace whose automatic failover is on.
  var voters: [String: [String]] = [:]
  /// Nil for Apache Pulsar.
  var lag: LagReport?
}

extension LeavingRegion {
  /// - Parameter only: the namespaces to leave; empty for all.
  init(reading region: RegionClient, others: [String], only: [NamespaceName], readsLag: Bool = true) async throws {
    struct Sync: Decodable { var regions: [String]? }
    self.init(name: region.name, others: others)
    clusters = try await region.otherMembers()
    peers = try await region.find(AdminPath.meridian(["peers"])) ?? [:]
    let votes: [AutoFailoverState] = try await region.find(AdminPath.meridian(["failover", "auto"])) ?? []
    for vote in votes where !vote.isDisabled { voters[vote.namespace] = vote.policy.voters }
    var names = only
    if only.isEmpty {
      for tenant in try await region.get(AdminPath.pulsar(["tenants"]), as: [String].self) {
        tenants[tenant] = try await region.find(AdminPath.pulsar(["tenants", tenant]))
        let listed: [String]? = try await region.find(AdminPath.pulsar(["namespaces", tenant]))
        names += try (listed ?? []).map { try NamespaceName($0) }
      }
    }
    for namespace in names {
      guard let policies: NamespacePolicies = try await region.find(AdminPath.namespace(namespace)) else { continue }
      namespaces[namespace] = policies
      topicPolicies[namespace] = try await region.find(AdminPath.topicPolicies(namespace))
      let sync: Sync? = try await region.find(AdminPath.sync(namespace))
      syncRegions[namespace] = sync?.regions
      let failover: FailoverState? = try await region.find(AdminPath.failover(namespace))
      (homes[namespace], sharedAddresses[namespace]) = (failover?.home, failover?.sharedAddress)
      issuers[namespace] = try await region.sharedIssuers(of: namespace).keys.sorted()
    }
    // Last, so that it is as close as possible to the end of replication.
    if readsLag { lag = try await region.find(AdminPath.meridian(["lag"])) }
  }
}
