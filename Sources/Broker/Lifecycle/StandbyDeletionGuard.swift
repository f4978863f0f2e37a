import Catalog
import Election
import EventLoops
import Failover
import TopicLog

/// Keeps a standby from deleting messages that it needs to take over. One such topic would stop the automatic failover of its
/// whole namespace.
struct StandbyDeletionGuard: Sendable {
  let context: BrokerContext
  let turns: TurnReceiver

  /// Throws `conflict` if the active region retains messages of one of `parts`, or cannot be asked.
  func check(_ name: TopicName, parts: [TopicName]) async throws {
    guard name.isPersistent, let mandate = context.votes.vote(of: name.namespace)?.mandate, mandate.policy.mode != .off,
      case let active = context.policies.cachedPolicies(for: name.namespace)?.home?.region ?? mandate.holder,
      active != context.policies.localCluster
    else { return }
    // In batches, so that a silent region costs one timeout.
    for start in stride(from: 0, to: parts.count, by: 32) {
      let obstacles: [String?] = await Array(parts[start...].prefix(32)).concurrentMap {
        await obstacle(to: $0, in: active)
      }
      guard let reason = obstacles.compactMap({ $0 }).first else { continue }
      throw BrokerError(
        .conflict,
        "Cannot delete \(name) in the standby \(context.policies.localCluster), which needs it for automatic failover: "
          + "the active region \(active) \(reason). Delete it in \(active) first, or add --all-regions "
          + "(allRegions=true). To repair this copy, use `meridian replication refill --replace`")
    }
  }

  private func obstacle(to part: TopicName, in active: String) async -> String? {
    do {
      // Asked about itself, 0.3.0 lists every origin that has ever published to the topic.
      let answer: OwedEntries = try await turns.entries(
        of: part, in: active, for: .init(region: active, incarnation: 0))
      guard answer.incarnation != 0 else { return "could not be asked (it runs an earlier release)" }
      let retains: Bool =
        answer.retainsFor?.contains(context.policies.localCluster) ?? answer.holdings.contains { $0.last > .earliest }
      return retains ? "retains its messages" : nil
    } catch {
      return "could not be asked (\(error))"
    }
  }
}
