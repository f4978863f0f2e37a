import Broker
import Catalog
import Election
import EventLoops
import Failover
import MeshHealth
import Telemetry

/// Hands a region's namespaces over before its last broker stops, and logs the outcome of each. It takes at most ten seconds.
struct ShutdownHandover: Sendable {
  /// Brokers that are told to stop within this time stop together.
  private static let gathering: Duration = .milliseconds(500)
  private static let limit: TimeAmount = .milliseconds(8500)

  private let broker: Broker
  private let departure: Departure
  private let outcomes: NIOLockedValueBox<[NamespaceName: Departure.Outcome]> = NIOLockedValueBox([:])

  init(_ broker: Broker, _ reports: (any MeshReporting)?) {
    (self.broker, departure) = (broker, Departure(reason: .shutdown, broker: broker, reports: reports))
  }

  func run() async {
    let served: [NamespaceName: NamespaceMandate] = broker.votes.all.mapValues(\.mandate).filter { name, mandate in
      mandate.policy.mode != .off && broker.resolver.home(of: name).region == local
    }
    guard let fallback: String = await attempt() else { return }
    let known: [NamespaceName: Departure.Outcome] = outcomes.withLockedValue { $0 }
    for namespace in served.keys.sorted() {
      let reason: String = served[namespace]?.policy.mode == .observing ? "the voters only observe" : fallback
      log(known[namespace] ?? .stayed(reason: reason), namespace)
    }
  }

  /// Returns why the namespaces without an outcome of their own have stayed, or nil if another broker keeps serving them.
  private func attempt() async -> String? {
    guard broker.configuration.failoverOnShutdown else { return "failoverOnShutdown is false" }
    guard broker.votes.all.values.contains(where: { $0.mandate.policy.mode == .enforcing }) else {
      return "the voters only observe"
    }
    do {
      let isLast: Bool = try await withTimeout(Self.limit) { try await handOver() }
      return isLast ? "another failover is in progress, or this region has lost its vote" : nil
    } catch {
      return error is TimeoutError ? "the handover did not finish in time" : "\(error)"
    }
  }

  /// `docker/site.sh` prints these lines.
  private func log(_ outcome: Departure.Outcome, _ namespace: NamespaceName) {
    var (level, text): (Logger.Level, String) = (.info, "")
    switch outcome {
    case .moved(let region): text = "handed over to \(region)"
    case .stayed(let reason):
      // Another broker of this region can have moved it, and the voters finish a handover that has been decided.
      let mandate: NamespaceMandate? = broker.votes.vote(of: namespace)?.mandate
      let next: String = mandate?.successor?.region ?? mandate?.holder ?? local
      if let active = broker.resolver.home(of: namespace).region, active != local {
        text = "handed over to \(active)"
      } else if next != local {
        (level, text) = (.warning, "handed over to \(next), which has not confirmed it yet")
      } else {
        (level, text) = (.warning, "not handed over: \(reason)")
      }
    }
    broker.logger.log(
      level: level, "handover before stopping", metadata: ["namespace": "\(namespace)", "outcome": text])
  }

  /// Returns false if another broker stays.
  private func handOver() async throws -> Bool {
    if broker.ownership?.others.isEmpty == false { try await pause(for: Self.gathering) }
    guard let brokers: [BrokerPresence] = try? await BrokerPresence.all(around: broker) else {
      throw FailoverError(.unreachable, "another broker of this region does not answer")
    }
    guard brokers.allSatisfy(\.isStopping) else { return false }
    // The elector's broker does the work, and needs the others to drain their topics and to redirect their clients.
    while broker.elector.view == nil {
      guard broker.votes.all.contains(where: { $1.mandate.needsLease && broker.resolver.home(of: $0).region == local })
      else { return true }
      try await pause(for: .milliseconds(100))
    }
    await broker.elector.announceLeaving()
    // An elector that has just taken the seat of a stopped broker has heard no voter yet.
    let heard: NIODeadline = .now() + .seconds(3)
    while missesVoter, .now() < heard { try await pause(for: .milliseconds(50)) }
    _ = await departure.namespaces.concurrentMap(atOnce: 64) { (namespace: NamespaceName) async -> Void in
      let outcome: Departure.Outcome = await departure.move(namespace)
      if !Task.isCancelled { outcomes.withLockedValue { $0[namespace] = outcome } }
    }
    // The announcement must leave before the links close.
    let deadline: NIODeadline = .now() + .milliseconds(500)
    while isAwaited, .now() < deadline { try await pause(for: .milliseconds(25)) }
    return true
  }

  private var local: String { broker.policies.localCluster }

  private var missesVoter: Bool {
    broker.heldMandates.values.contains { $0.policy.voters.contains { $0 != local && broker.leases.isSilent($0) } }
  }

  /// Whether another region's receipts still wait for this one, although they need not.
  private var isAwaited: Bool {
    broker.votes.all.values.map(\.mandate).contains {
      $0.needsLease && $0.policy.continuesAlone && $0.eligibleStandbys.contains(local)
        && !broker.leases.isSilent($0.holder)
    }
  }
}
