import Broker
import Catalog
import EventLoops
import Failover
import MeshHealth

/// Describes the namespaces that this region sends or receives. Results are cached until a policy changes.
final class NamespaceStates: Sendable {
  private struct Cache {
    var revision: UInt64
    var replicated: [NamespaceName]
    var destinations: Set<String>
    var withheld: [NamespaceName: [String: WithholdingCause]]
    var restoring: [NamespaceName]
    var copies: [CopyHealth]
    var states: [NamespaceName: NamespaceState] = [:]
  }

  private let broker: Broker
  private let cache: NIOLockedValueBox<Cache?> = NIOLockedValueBox(nil)

  init(of broker: Broker) { self.broker = broker }

  /// The regions that a namespace replicates to.
  var destinations: Set<String> { withCache { $0.destinations } }

  /// See ``RegionStatus/restoring``.
  var restoring: [String]? { withCache { $0.restoring.isEmpty ? nil : $0.restoring.prefix(20).map(\.description) } }

  /// See ``RegionStatus/copies``.
  var copies: [CopyHealth]? { withCache { $0.copies.isEmpty ? nil : $0.copies } }

  /// - Parameter others: the other regions, which know what they replicate here.
  func all(others: [RegionStatus], surveys: [TopicSurvey.Result]) -> [NamespaceState] {
    let local = broker.policies.localCluster
    let received = others.flatMap { other in
      other.namespaces.filter { $0.destinations.contains(local) }.map(\.namespace)
        + other.report.namespaces.filter { $0.to == local }.map(\.namespace)
    }
    return withCache { cache in
      Set(cache.replicated + received.compactMap { try? NamespaceName($0) }).union(cache.withheld.keys).sorted().map {
        name in
        var state = cache.states[name] ?? describe(name)
        if state.exists { cache.states[name] = state }
        state.withheld = cache.withheld[name]?.mapValues(\.rawValue)
        for count in surveys.compactMap({ $0.namespaces[state.namespace] }) {
          state.topics += count.topics
          state.unkeptTopics += count.unkept
        }
        if surveys.allSatisfy({ $0.clients != nil }) { state.clients = surveys.clients(of: state.namespace) }
        return state
      }
    }
  }

  private func withCache<Value>(_ body: (inout Cache) -> Value) -> Value {
    let revision = broker.policies.revision
    return cache.withLockedValue { stored in
      var cache = stored ?? load(revision)
      if cache.revision != revision { cache = load(revision) }
      defer { stored = cache }
      return body(&cache)
    }
  }

  private func load(_ revision: UInt64) -> Cache {
    let replicated = broker.policies.replicatedNamespaces()
    let plans = replicated.compactMap { broker.policies.replicationPlan(in: $0) }
    return Cache(
      revision: revision, replicated: replicated, destinations: Set(plans.flatMap(\.remoteClusters)),
      withheld: broker.policies.withheldRegions(),
      restoring: broker.policies.namespaces().filter { broker.policies.cachedPolicies(for: $0)?.restore != nil },
      copies: broker.policies.namespaces().compactMap(health).sorted { $0.isInDoubt && !$1.isInDoubt })
  }

  private func health(of name: NamespaceName) -> CopyHealth? {
    let (policies, local): (NamespacePolicies?, String) = (
      broker.policies.cachedPolicies(for: name), broker.policies.localCluster
    )
    return CopyHealth(policies?.copyRecord, of: name, in: local, isActive: policies?.home?.region == local)
  }

  private func describe(_ name: NamespaceName) -> NamespaceState {
    var state = NamespaceState(namespace: name.description)
    let local = broker.policies.localCluster
    guard let policies = broker.policies.cachedPolicies(for: name) else {
      state.exists = false
      return state
    }
    state.destinations = broker.policies.replicationPlan(in: name)?.remoteClusters.sorted() ?? []
    let denied: Set<String> = broker.policies.replicationPlan(in: name)?.residencyDenied ?? []
    if !denied.isEmpty { state.denied = denied.sorted() }
    state.relay = broker.policies.replicationPlan(in: name)?.relay.map { RelayPosition(of: local, in: $0) }
    state.active = policies.home.map(NamespaceState.Activation.init)
    state.sharedAddress = policies.sharedAddress
    state.hasRetention = broker.resolver.hasRetention(name)
    state.epochsLeft = policies.home?.epochsLeft
    if let order = policies.refill, order.purpose == .refill, order.region == local {
      state.refilling = order.topic ?? name.description
    }
    if let home = policies.home, home.messageIDs == .shared {
      state.renumbering = SeriesRules(home).outlook(in: local, standing: policies.seriesMark(in: local)).reason
    }
    state.setPolicies(policies.comparableValues(in: local), overrides: policies.overriddenKeys)
    return state
  }
}
