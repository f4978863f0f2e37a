import Catalog
import Election
import EventLoops
import LinkWire
import MetadataStore

/// Finds out from the other regions which namespaces of a rebuilt or restored region need a lease, before it serves them.
///
/// A starting broker also asks if a fetched record says that its region should have a vote, which covers a dump from
/// before automatic failover was enabled.
package struct VoteInquiry: Sendable {
  private let broker: Broker

  package init(broker: Broker) { self.broker = broker }

  /// Returns when every broker knows a lost vote for each such namespace. Regions that do not answer are not waited for,
  /// because a region must be able to open when the others are gone.
  package func learn(about namespaces: [NamespaceName]) async throws {
    _ = try await namespaces.concurrentMap(atOnce: 64) { try await learn(about: $0) }
  }

  /// Like ``learn(about:)``, for this broker only.
  func inquire(about namespace: NamespaceName) async throws {
    if broker.context.votes.vote(of: namespace) == nil, let mandate = await latestMandate(of: namespace) {
      let bytes: [UInt8] = try VoteCoding.encode(NamespaceVote(lost: mandate))
      _ = try await broker.context.metadata.update(VoteKeys.key(of: namespace)) { $0?.value ?? bytes }
      try await broker.context.votes.refresh(namespace)
    }
  }

  private func learn(about namespace: NamespaceName) async throws {
    try await inquire(about: namespace)
    guard broker.context.votes.vote(of: namespace)?.isLost == true else { return }
    try await broker.failover.refreshBrokers(namespace)
  }

  private func latestMandate(of namespace: NamespaceName) async -> NamespaceMandate? {
    let local: String = broker.policies.localCluster
    let regions: [String] = broker.resolver.destinations(of: namespace).sorted().filter {
      guard case .meridian(let capabilities)? = broker.replication.messenger?.peer($0) else { return false }
      return capabilities.supports(.election)
    }
    let answers: [NamespaceMandate?] = await regions.concurrentMap { region in
      // A region that does not answer must not keep this one closed. Its elector claims the namespace later.
      try? await LinkedRegion(region: region, replication: broker.replication).mandate(of: namespace)
    }
    return answers.compactMap { $0 }.filter { $0.isWellFormed && $0.needsLease && $0.policy.regions.contains(local) }
      .max { $0.version < $1.version }
  }
}
