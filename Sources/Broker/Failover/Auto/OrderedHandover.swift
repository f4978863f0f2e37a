import Catalog
import Election
import Failover
import LinkWire
import Telemetry

/// Takes an operator's forced failover to the active region over the link. No election could replace a region that renews its
/// lease, although its public address may be dead for clients and operators alike.
struct OrderedHandover: Sendable {
  let namespace: NamespaceName
  let broker: Broker

  func run() async {
    let local: String = broker.policies.localCluster
    guard let mandate = broker.votes.vote(of: namespace)?.mandate, mandate.needsLease, mandate.holder != local,
      !broker.leases.isSilent(mandate.holder),
      (try? broker.replication.supports(.readiness, mandate.holder, in: namespace)) == true
    else { return }
    var coordinator: FailoverCoordinator = LinkedFailover(broker: broker).coordinator(namespace, target: local)
    // Without a lease, the election that the order has started decides.
    let survey: FailoverSurvey = await coordinator.survey()
    guard survey.electedTarget == nil, survey.states[mandate.holder]?.auto?.leaseLeftMs ?? 0 > 0 else { return }
    coordinator.stepTimeout = .seconds(30)
    do {
      let stored: TakeoverOptions? = try await TakeoverOptions.read(of: namespace, in: broker.context)
      var options: FailoverCoordinator.Options = FailoverCoordinator.Options()
      (options.isForced, options.address, options.messageIDs) = (true, stored?.address, stored?.messageIds)
      (options.holds, options.acceptsLoss) = (stored?.holds == true, stored?.acceptsLoss == true)
      options.origin = "an operator ordered a forced failover"
      _ = try await coordinator.run(to: local, options)
    } catch {
      broker.logger.warning(
        "failed to pass a failover order on", metadata: ["namespace": "\(namespace)", "reason": "\(error)"])
      guard (error as? FailoverError)?.kind != .superseded else { return }
      await broker.logger.attempt("cancel the failover of \(namespace)") { _ = try await coordinator.cancel() }
    }
  }
}
