import Broker
import Catalog
import Election
import Failover
import LinkWire
import MeshHealth

/// Moves a namespace to whichever standby is ready, because this region stops or its clients cannot reach it.
struct Departure: Sendable {
  enum Outcome: Sendable {
    case moved(to: String)
    case stayed(reason: String)
  }

  let reason: MoveReason
  let broker: Broker
  let reports: (any MeshReporting)?

  /// What speaks against the move, beyond the problems that stop every planned one; nil if nothing does.
  /// - Parameter quorum: the target's.
  static func obstacle(to reason: MoveReason, target: AutoFailoverState, quorum: ReplicationQuorum?) -> String? {
    guard target.isLeaving != true else { return "\(target.voter) is stopping" }
    guard reason == .shutdown else {
      return target.publicAddress?.works == true ? nil : "the public address of \(target.voter) is not known to work"
    }
    if let voter = (target.silentVoters + (target.sickVoters ?? [])).first(where: { $0 != target.activeRegion }) {
      return "\(target.voter) would have no lease, because the voter \(voter) is silent or cannot store"
    }
    let isHeld: Bool = !target.policy.continuesAlone && quorum?.regions ?? 0 >= target.policy.regions.count
    return isHeld
      ? "\(target.voter) would give no receipts, because its replication quorum needs \(target.activeRegion)" : nil
  }

  /// The namespaces that may move.
  var namespaces: [NamespaceName] { broker.heldMandates.filter { $0.value.policy.mode == .enforcing }.keys.sorted() }

  /// Each attempt is among the namespace's decisions.
  func move(_ namespace: NamespaceName) async -> Outcome {
    guard let mandate = broker.votes.vote(of: namespace)?.mandate,
      broker.resolver.home(of: namespace).transition == nil,
      mandate.holder == broker.policies.localCluster
    else { return .stayed(reason: "another failover is in progress") }
    var problems: [String] = []
    for standby in mandate.eligibleStandbys {
      let move: PlannedMove = PlannedMove(namespace, to: standby, .departure(reason), broker, reports)
      do {
        try requireSupport(of: mandate, namespace)
        try await move.requireReady()
      } catch {
        await report(error, standby, namespace)
        problems.append("\(error)")
        continue
      }
      guard !Task.isCancelled else { return .stayed(reason: "the checks took too long") }
      await broker.elector.report(.moving(to: standby, reason), in: namespace)
      do { try await move.run() } catch {
        await report(error, standby, namespace)
        return .stayed(reason: "\(error)")
      }
      return .moved(to: standby)
    }
    return .stayed(reason: problems.isEmpty ? "no standby is eligible" : problems.joined(separator: "; "))
  }

  private func requireSupport(of mandate: NamespaceMandate, _ namespace: NamespaceName) throws {
    for voter in mandate.policy.voters where voter != mandate.holder {
      guard !broker.leases.isSilent(voter) else {
        throw FailoverError(.unreachable, "the voter \(voter) does not answer")
      }
      guard try broker.replication.supports(.readiness, voter, in: namespace) else {
        throw FailoverError(.refused, "the voter \(voter) runs an earlier release")
      }
    }
  }

  private func report(_ error: any Error, _ standby: String, _ namespace: NamespaceName) async {
    await broker.elector.report(.moveFailed(to: standby, reason: "\(error)"), in: namespace)
  }
}
