import Catalog
import EventLoops
import Failover

/// Confirms or refutes this region's forced failovers once the lost regions are back, so that a failback can keep shared
/// message IDs. Only the leading broker asks, and no timer runs without such a failover. Thread-safe.
final class TakeoverWatch: Sendable {
  private static let longestPause: Duration = .seconds(15)

  private let broker: Broker
  private let followed: NIOLockedValueBox<Set<NamespaceName>> = NIOLockedValueBox([])
  private let checks: ConcurrencyLimit = ConcurrencyLimit(4)

  init(of broker: Broker) { self.broker = broker }

  /// If it returns true, call ``follow(_:)``.
  func claim(_ namespace: NamespaceName) -> Bool {
    isDue(namespace) && followed.withLockedValue { $0.insert(namespace).inserted }
  }

  func follow(_ namespace: NamespaceName) async {
    var delay: Duration = .milliseconds(500)
    repeat {
      await pauseUnlessCancelled(for: delay)
      if isDue(namespace), canAsk(about: namespace) {
        await broker.context.logger.attempt("confirm the forced failover of \(namespace)") {
          try await checks.withSlot { try await self.check(namespace) }
        }
        delay = min(delay * 2, Self.longestPause)
      } else {
        delay = .milliseconds(500)
      }
      followed.withLockedValue { _ = $0.remove(namespace) }
    } while !Task.isCancelled && claim(namespace)
  }

  private func isDue(_ namespace: NamespaceName) -> Bool {
    let home: NamespaceHome = broker.resolver.home(of: namespace)
    return home.awaitsConfirmation && home.region == broker.policies.localCluster && home.transition == nil
  }

  private func canAsk(about namespace: NamespaceName) -> Bool {
    guard broker.ownership?.isLeader != false, let messenger = broker.replication.messenger else { return false }
    return broker.resolver.destinations(of: namespace).allSatisfy {
      if case .meridian = broker.replication.peer($0, in: namespace, messenger) { true } else { false }
    }
  }

  private func check(_ namespace: NamespaceName) async throws {
    let home: NamespaceHome = broker.resolver.home(of: namespace)
    var sites: [String: any FailoverSite] = [broker.policies.localCluster: broker.failover]
    for region in broker.resolver.destinations(of: namespace) {
      sites[region] = LinkedRegion(region: region, replication: broker.replication)
    }
    let difference: RegionDifference? = await TakeoverConfirmation(namespace, home: home, sites: sites).run()
    broker.context.logger.debug(
      "checked what a forced failover left behind",
      metadata: ["namespace": "\(namespace)", "epoch": "\(home.epoch)", "found": difference?.text ?? "nothing"])
    guard difference?.kind != .unchecked else { return }
    let next: NamespaceHome = difference.map { home.refutingTakeover(reason: $0.text) } ?? home.confirmingTakeover()
    try await broker.failover.store(next, of: namespace, basedOn: home)
  }
}
