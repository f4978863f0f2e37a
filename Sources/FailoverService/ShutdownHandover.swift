import Broker
import Catalog
import Election
import EventLoops
import Failover
import MeshHealth
import Telemetry

/// Hands a region's namespaces over before its last broker stops. It takes at most ten seconds.
struct ShutdownHandover: Sendable {
  /// Brokers that are told to stop within this time stop together.
  private static let gathering: Duration = .milliseconds(500)
  private static let limit: TimeAmount = .milliseconds(8500)

  private let broker: Broker
  private let departure: Departure

  init(_ broker: Broker, _ reports: (any MeshReporting)?) {
    (self.broker, departure) = (broker, Departure(reason: .shutdown, broker: broker, reports: reports))
  }

  func run() async {
    await broker.logger.attempt("hand over before stopping") {
      try await withTimeout(Self.limit) { try await handOver() }
    }
  }

  private func handOver() async throws {
    if broker.ownership?.others.isEmpty == false { try await pause(for: Self.gathering) }
    guard (try? await BrokerPresence.all(around: broker).allSatisfy(\.isStopping)) == true else { return }
    // The elector's broker does the work, and needs the others to drain their topics and to redirect their clients.
    while broker.elector.view == nil {
      guard broker.votes.all.contains(where: { $1.mandate.needsLease && broker.resolver.home(of: $0).region == local })
      else { return }
      try await pause(for: .milliseconds(100))
    }
    await broker.elector.announceLeaving()
    _ = await departure.namespaces.concurrentMap(atOnce: 64) { await departure.move($0) }
    // The announcement must leave before the links close.
    let deadline: NIODeadline = .now() + .milliseconds(500)
    while isAwaited, .now() < deadline { try await pause(for: .milliseconds(25)) }
  }

  private var local: String { broker.policies.localCluster }

  /// Whether another region's receipts still wait for this one, although they need not.
  private var isAwaited: Bool {
    broker.votes.all.values.map(\.mandate).contains {
      $0.needsLease && $0.policy.continuesAlone && $0.eligibleStandbys.contains(local)
        && !broker.leases.isSilent($0.holder)
    }
  }

}
