import Catalog
import Statistics

/// The paths to one remote region in the namespaces whose relay topology has no direct link to it.
///
/// They come from the policies, so they are known even if no topic is loaded. Only the state of the first hop is known here.
struct PlannedPaths {
  private var paths: [String: [String]] = [:]
  private var problems: [String: String] = [:]
  private var needsDirectLink: Bool = false

  init() {}

  /// - Parameters:
  ///   - plans: by namespace.
  ///   - used: the namespaces with topics that replicate to `remote`, which can be due to a topic's own policy.
  ///   - down: the regions whose direct links have failed.
  init(
    from local: String, to remote: String, plans: [NamespaceName: ReplicationPlan], used: Set<NamespaceName>,
    down: Set<String>
  ) {
    needsDirectLink = used.contains { plans[$0] == nil }
    for (name, plan) in plans {
      let isListed: Bool = plan.remoteClusters.contains(remote)
      guard var topology = plan.relay, topology.contains(remote), !topology.isLinked(local, remote) else {
        if isListed || used.contains(name) || plan.relayNeighbors.contains(remote) { needsDirectLink = true }
        continue
      }
      func mayRelay(_ region: String) -> Bool { !isListed || plan.remoteClusters.contains(region) }
      let planned: [String]? = topology.path(from: local, to: remote, through: mayRelay)
      topology.links[local]?.removeAll(where: down.contains)
      let usable: [String]? = topology.path(from: local, to: remote, through: mayRelay)
      paths[name.description] = usable ?? planned ?? []
      guard usable == nil, isListed || used.contains(name) else { continue }
      problems[name.description] =
        planned?.first.map { "no path: the link from \(local) to \($0) is down" }
        ?? "no permitted path: the policies of \(name) exclude the relays"
    }
  }

  /// Whether no namespace uses a direct link to the region.
  var isIndirect: Bool { !needsDirectLink && !paths.isEmpty }
  /// Why a namespace cannot reach the region.
  var problem: String? { problems.min { $0.key < $1.key }?.value }
  /// The path of the first namespace that has one.
  var via: [String]? { paths.filter { !$0.value.isEmpty }.min { $0.key < $1.key }?.value }

  /// Adds the path to a namespace's lag.
  func annotate(_ lag: NamespaceLag, samples: [ReplicatorSample]) -> NamespaceLag {
    var lag: NamespaceLag = lag
    lag.via = samples.relayPath
    guard let path = paths[lag.namespace] else { return lag }
    lag.isIndirect = true
    if lag.via == nil, !path.isEmpty { lag.via = path }
    if let problem = problems[lag.namespace] { lag.block(because: problem) }
    return lag
  }
}

extension [ReplicatorSample] {
  /// The path of the relayed topic that is furthest behind; nil if none is relayed.
  var relayPath: [String]? {
    lazy.filter { !$0.via.isEmpty }.max { ($0.lag?.seconds ?? .infinity) < ($1.lag?.seconds ?? .infinity) }?.via
  }
}
