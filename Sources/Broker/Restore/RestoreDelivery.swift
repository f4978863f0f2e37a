import Catalog
import Election
import EventLoops
import Topics

/// How far the restored topics of a namespace are from its quorum. The names are on the wire.
package struct RestoreDelivery: Codable, Equatable, Sendable {
  /// Nil once the topics may open. It changes with every progress.
  package var obstacle: String?
  /// Whether the region continues without a standby that the quorum would need.
  package var isAlone: Bool = false

  package init() {}

  /// Loads the logs, so that they replicate.
  package init(of logs: [TopicName], in namespace: NamespaceName, by broker: Broker) async throws {
    let excluded: [String] = broker.leases.lease(of: namespace).terms.permit?.excluded ?? []
    let peers: [String] = broker.resolver.destinations(of: namespace).subtracting(excluded).sorted()
    let wanted: Int = (broker.policies.cachedPolicies(for: namespace)?.replicationQuorum?.regions ?? 1) - 1
    isAlone = peers.count < wanted
    for start in stride(from: 0, to: logs.count, by: CopyPass.pageSize) where obstacle == nil && wanted > 0 {
      let page: [TopicName] = Array(logs[start...].prefix(CopyPass.pageSize))
      let results: [[CopyWork.Result]] = try await peers.concurrentMap {
        try await CopyWork(job: .deliver, topics: page, peer: $0, incarnation: 0, isThorough: true).run(around: broker)
      }
      let waiting: [String] = page.compactMap { name in
        let problems: [String] = results.joined().filter { $0.topic == name }.compactMap(\.problem)
        let reached: Int = broker.policies.replicationPlan(of: name)?.remoteClusters.intersection(peers).count ?? 0
        return reached - problems.count < min(wanted, reached) ? problems.joined(separator: "; ") : nil
      }
      obstacle = waiting.first.map { $0 + (waiting.count > 1 ? ", and more partitions" : "") }
    }
  }
}
