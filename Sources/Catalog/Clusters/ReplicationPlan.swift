import Inputs

/// The one answer to "which regions": where a topic's messages go from here, and whose it takes.
public struct ReplicationPlan: Hashable, Sendable {
  private let local: String
  /// The regions the topic is replicated to, without the local one.
  public var remoteClusters: Set<String> = []
  /// The regions whose messages the topic takes: those the policies name, if the namespace's allowed clusters are set;
  /// `nil` for every region that proves to be one. The latter is how one-way replication is set up between Pulsar clusters:
  /// only the source's namespace names the other side.
  public var acceptedClusters: Set<String>?
  /// The regions that the replication clusters list but that messages must not be sent to, each with the cause.
  public private(set) var withheld: [String: WithholdingCause] = [:]
  /// The regions of ``withheld``.
  public var withheldClusters: Set<String> = []
  /// Whether a residency rule keeps the namespace's messages out of this very region.
  public var isLocalDenied = false
  private let denyingRule: WithholdingCause
  /// The namespace's relay topology, if it includes this region.
  public private(set) var relay: RelayTopology?
  /// The ``remoteClusters`` that are reached only through relays.
  public private(set) var indirectClusters: Set<String> = []
  /// The regions that the messages of other origins may be forwarded to from here.
  package private(set) var forwardableClusters: Set<String> = []
  /// The regions that a residency rule denies, and those of ``withheld``.
  package private(set) var deniedClusters: Set<String> = []
  /// The regions that a residency rule denies. They may send messages, but must not destroy those that they may not read.
  package let residencyDenied: Set<String>
  /// Whether the topic has its own replication clusters, and they leave out the target of the namespace's refill.
  package private(set) var excludesRefillTarget: Bool = false
  /// Whether one of the ``remoteClusters`` lies behind regions that are not among them.
  package private(set) var lacksPath: Bool = false

  /// The ``remoteClusters`` that this region has a direct link to.
  public var linkedClusters: Set<String> { remoteClusters.subtracting(indirectClusters) }
  /// The regions that are linked to this one in the relay topology.
  public var relayNeighbors: [String] { relay?.links[local] ?? [] }

  /// The plan of a topic in the region `local`; without `topic`, that of every topic that leaves it to its namespace.
  ///
  /// The allowed clusters are applied here as well as when a list is set: lists also arrive from other regions, and a
  /// local list can hide a global one. The tenant's allowed clusters limit only sending, because the receiver of one-way
  /// replication need not list the source.
  public init(namespace: NamespacePolicies, topic: TopicPolicies? = nil, limits: RegionLimits, local: String) {
    self.local = local
    let denied = limits.denied.union(namespace.residencyDeny)
    residencyDenied = denied
    let named = Set(topic?.replicationClusters ?? namespace.replicationClusters).subtracting([local])
    for region in named {
      if denied.contains(region) {
        withheld[region] = limits.denied.contains(region) ? .enforcedResidencyDeny : .residencyDeny
      } else if !limits.allowed.isEmpty, !limits.allowed.contains(region) {
        withheld[region] = .tenantAllowedClusters
      } else if !namespace.allowedClusters.isEmpty, !namespace.allowedClusters.contains(region) {
        withheld[region] = .namespaceAllowedClusters
      }
    }
    withheldClusters = Set(withheld.keys)
    remoteClusters = named.subtracting(withheldClusters)
    denyingRule = limits.denied.contains(local) ? .enforcedResidencyDeny : .residencyDeny
    if !namespace.allowedClusters.isEmpty {
      acceptedClusters = named.union(namespace.replicationClusters).union(namespace.allowedClusters)
    }
    isLocalDenied = denied.contains(local)
    relay = namespace.relay.flatMap { $0.contains(local) ? $0 : nil }
    forwardableClusters = Set(relayNeighbors + [namespace.refill?.region].compactMap { $0 }).filter { region in
      !denied.contains(region) && (limits.allowed.isEmpty || limits.allowed.contains(region))
        && (namespace.allowedClusters.isEmpty || namespace.allowedClusters.contains(region))
    }
    deniedClusters = denied.union(withheldClusters)
    if let target = namespace.refill?.region {
      excludesRefillTarget = topic?.replicationClusters?.contains(target) == false
    }
    guard let relay else { return }
    indirectClusters = remoteClusters.filter { relay.contains($0) && !relay.isLinked(local, $0) }
    lacksPath = pathRefusal(replicateTo: nil) != nil
  }

  /// Why a message with this region list cannot reach all of its regions. A relay stores the message, so it must be one of them.
  package func pathRefusal(replicateTo: [String]?) -> BrokerError? {
    guard let relay, !indirectClusters.isEmpty else { return nil }
    func isFor(_ region: String) -> Bool {
      remoteClusters.contains(region) && (replicateTo?.isEmpty != false || replicateTo?.contains(region) == true)
    }
    let cutOff: String? = indirectClusters.lazy.filter(isFor).filter {
      relay.path(from: local, to: $0, through: isFor) == nil
    }.min()
    guard let cutOff else { return nil }
    let needed: [String] = (relay.path(from: local, to: cutOff) { _ in true } ?? []).filter { !isFor($0) }
    return BrokerError(
      .notAllowed,
      "The message has no permitted path from \(local) to \(cutOff): it would pass through \(needed.joined(separator: ", ")), "
        + "which its region list or the topic's policies exclude")
  }

  /// Throws ``BrokerError`` unless messages of `topic` can be for each of these regions.
  package func requireRegions(_ regions: [String], _ topic: TopicName) throws(BrokerError) {
    let known = remoteClusters.union([local])
    guard let unknown = regions.first(where: { !known.contains($0) }) else { return }
    let names = known.sorted().joined(separator: ", ")
    throw BrokerError(
      .notAllowed, "Topic \(topic) is not replicated to region \(unknown.shown); its regions are \(names)")
  }

  /// Throws ``BrokerError`` unless messages of `region` may enter `topic` here.
  package func requireAccepted(_ region: String, _ topic: TopicName) throws(BrokerError) {
    if isLocalDenied {
      throw BrokerError(
        .notAllowed,
        "Messages of namespace \(topic.namespace) must not enter region \(local): its \(denyingRule.rawValue) lists this region"
      )
    }
    guard acceptedClusters?.contains(region) != false || region == local else {
      throw BrokerError(
        .notAllowed,
        "Region \(local) does not accept messages from region \(region) in namespace \(topic.namespace): \(region) is not in the namespace's allowed clusters"
      )
    }
  }
}

extension PolicyStore {
  /// The plan of a topic as far as this broker knows; nil if its namespace does not exist.
  public func replicationPlan(of topic: TopicName) -> ReplicationPlan? {
    replicationPlan(in: topic.namespace, topic: cachedTopicPolicies(for: topic))
  }

  /// The plan of a topic with these policies of its own; nil if the namespace does not exist.
  public func replicationPlan(in namespace: NamespaceName, topic: TopicPolicies? = nil) -> ReplicationPlan? {
    cachedPolicies(for: namespace).map {
      ReplicationPlan(namespace: $0, topic: topic, limits: cachedLimits(for: namespace), local: localCluster)
    }
  }
}
