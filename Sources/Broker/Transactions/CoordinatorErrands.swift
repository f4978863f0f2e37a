import Catalog
import EventLoops
import Telemetry
import Transactions

/// What a coordinator needs from the rest of the broker. A failure is a result, because the coordinator tries again.
struct CoordinatorErrands: Sendable {
  let broker: Broker

  var participants: TopicParticipants { broker.transactions.participants }

  func standing(of namespace: NamespaceName) -> NamespaceStanding { broker.resolver.transactionStanding(of: namespace) }

  func ask(_ call: RegionCall, mayBeThere: Bool) async -> RegionAnswer {
    await CoordinatorLink(broker: broker).ask(call.question, of: call.region, mayBeThere: mayBeThere)
  }

  func namespacesWithHome() -> [NamespaceName] {
    broker.policies.namespaces().filter { namespace in
      let standing: NamespaceStanding = standing(of: namespace)
      return standing.activeRegion != nil || standing.isFrozen
    }.sorted()
  }

  func parts(for survey: NamespaceSurvey, of coordinator: Int) async -> [TransactionPart]? {
    do {
      return try await broker.failover.transactionParts(
        in: survey.namespace, epoch: survey.epoch, coordinator: coordinator)
    } catch {
      note(error, in: survey.namespace)
      return nil
    }
  }

  func result(of check: ArrivalCheck) async -> ArrivalCheck.Result {
    do {
      var lastSkipMs: Int64 = 0
      for region in check.regions {
        let skipMs: Int64 = try await CoordinatorLink(broker: broker).awaitDelivery(of: check.namespace, from: region)
        lastSkipMs = max(lastSkipMs, skipMs)
      }
      // Afterwards, so that it includes the gaps that the delivery has brought.
      let ownSkipMs: Int64 = try await DeliverySurvey(broker: broker).lastSkipMs(in: check.namespace, to: nil)
      lastSkipMs = max(lastSkipMs, ownSkipMs)
      return .delivered(lastGapMs: lastSkipMs > 0 ? lastSkipMs : nil)
    } catch {
      note(error, in: check.namespace)
      return .pending
    }
  }

  private func note(_ error: any Error, in namespace: NamespaceName) {
    broker.context.logger.debug(
      "failed to survey undecided transactions; retrying",
      metadata: ["namespace": "\(namespace)", "reason": "\(error)"])
  }
}
