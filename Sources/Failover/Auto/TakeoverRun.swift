import Catalog
import Election
import EventLoops

/// One region, as the winner of an election sees it.
package protocol TakeoverSite: FailoverSite {
  /// Returns once every broker has applied `term`, so that no later confirmation counts for the region that served last.
  func fence(_ term: Term, in namespace: NamespaceName) async throws -> FailoverState
}

/// One attempt at the failover that follows an election. It keeps no state, so it can be interrupted and repeated.
///
/// During the collection, the winner and the survivor read the saved watermarks of unloaded topics, and load only those
/// in which the winner may be behind.
package struct TakeoverRun: Sendable {
  package static let topicsPerCall: Int = 1000

  /// How long to wait for a region that the takeover can do without.
  package var patience: TimeAmount = .seconds(3)
  /// Whether to hold back the messages that are left behind.
  package var holds: Bool = false
  /// Whether to finish although the collection is incomplete.
  package var acceptsLoss: Bool = false
  /// Where clients reach the winner; nil for its own public address.
  package var address: BrokerAddress?

  private let namespace: NamespaceName
  private let mandate: NamespaceMandate
  private let plan: TakeoverPlan
  private let own: any TakeoverSite
  private let others: [String: any TakeoverSite]
  private var winner: String { mandate.holder }

  /// Nil if the mandate has no unfinished takeover.
  package init?(
    _ namespace: NamespaceName, _ mandate: NamespaceMandate, own: any TakeoverSite, others: [String: any TakeoverSite]
  ) {
    guard let plan = TakeoverPlan(mandate) else { return nil }
    (self.namespace, self.mandate, self.plan, self.own, self.others) = (namespace, mandate, plan, own, others)
  }

  /// Returns the activation, which the caller stores unless it is the winner's record already, and that record.
  package func run(sources: [String], silent: Set<String>) async throws -> FailoverDecision {
    let state: FailoverState = try await own.fence(mandate.version.term, in: namespace)
    var home: NamespaceHome = max(state.home, mandate.home)
    guard !plan.isDone(in: state.home) else { return FailoverDecision(state.home, basedOn: state.home) }
    var (fenced, problems): (Set<String>, [String]) = ([], [])
    for (region, answer) in await fence(plan.contacts(sources: sources, silent: silent)) {
      switch answer {
      case .success(let theirs):
        fenced.insert(region)
        home = max(home, theirs.home)
      case .failure(let error): problems.append("\(region): \(error)")
      }
    }
    try plan.requireEpoch(after: home, of: namespace)

    let drains: Bool = plan.drains(fenced: fenced)
    var lost: Set<String> = plan.lost(fenced: fenced, hasDrained: drains)
    if drains || plan.needsCollection(lost: lost) && !fenced.isEmpty { home = try await begin(home, in: fenced) }
    // The drain comes second, because its entries may have to follow those of a lost region.
    var missing: [String] = try await collect(lost, from: fenced, home)
    // Both steps at once, so that each topic that can still drain also sends its acknowledgements.
    if drains, await !drain(plan.from, home.movingSubscriptions()) {
      lost = plan.lost(fenced: fenced, hasDrained: false)
      problems.append("\(plan.from) has not sent its backlog")
      missing = try await collect(lost, from: fenced, home)
    }
    if let debtor = plan.debtor(fenced: fenced, held: home.heldRegions), await !drain(debtor, home) {
      missing.append("\(debtor) has not sent its backlog")
    }
    let isLossAccepted: Bool = acceptsLoss || mandate.takeover?.cause == .operatorAcceptsLoss
    guard missing.isEmpty || isLossAccepted else {
      throw FailoverError(
        .timedOut,
        "\(winner) may lack acknowledged messages (\((missing + problems).joined(separator: "; "))). To go on without "
          + "them, run `meridian failover run \(namespace) --to \(winner) --force --allow-loss`")
    }
    let next: NamespaceHome = plan.activation(
      after: home, lost: lost, holds: holds, at: address ?? state.address, nowMs: WallClock.nowMs())
    var decision: FailoverDecision = FailoverDecision(next, basedOn: max(home, home.movingSubscriptions()))
    // The term has frozen the survivors, and a region that has not applied it counts as lost.
    if next.takeover != nil, !isLossAccepted, !mandate.policy.allowsLoss { decision.isCollected = true }
    return decision
  }

  private func fence(_ regions: [String]) async -> [(String, Result<FailoverState, any Error>)] {
    let asked: [(String, any TakeoverSite)] = regions.compactMap { region in others[region].map { (region, $0) } }
    return await asked.concurrentMap { region, site in
      do {
        let state: FailoverState = try await withTimeout(patience) {
          try await site.fence(mandate.version.term, in: namespace)
        }
        try state.home.validate()
        return (region, .success(state))
      } catch {
        return (region, .failure(error))
      }
    }
  }

  /// Regions drain and collect only while their record has a failover in progress.
  private func begin(_ home: NamespaceHome, in regions: Set<String>) async throws -> NamespaceHome {
    let next: NamespaceHome = home.beginning(to: winner, nowMs: WallClock.nowMs())
    let decision: FailoverDecision = .askingVoters(next, basedOn: next)
    guard try await own.decide(decision, of: namespace).home == next else {
      throw FailoverError(.superseded, "a command has changed the failover of \(namespace) in region \(winner)")
    }
    _ = await regions.sorted().compactMap { others[$0] }.concurrentMap { site in
      // A region that misses it fails the step that needs it.
      try? await withTimeout(patience) { try await site.decide(decision, of: namespace) }
    }
    return next
  }

  private func drain(_ region: String, _ step: NamespaceHome) async -> Bool {
    guard let site = others[region] else { return false }
    let deadline: NIODeadline = .now() + patience
    while .now() < deadline, !Task.isCancelled {
      let state: FailoverState? = try? await withTimeout(deadline - .now()) {
        try await site.settle(step, of: namespace)
      }
      // The region may have learned the second step from another.
      if let state, state.home.movingSubscriptions() == step.movingSubscriptions(), state.home >= step,
        state.pending.isEmpty
      {
        return true
      }
      await pauseUnlessCancelled(for: .milliseconds(100))
    }
    return false
  }

  /// Returns why the winner may lack acknowledged messages.
  private func collect(_ lost: Set<String>, from fenced: Set<String>, _ home: NamespaceHome) async throws -> [String] {
    // The winner rejects the messages that an earlier failover holds.
    let origins: Set<String> = lost.subtracting(home.heldRegions)
    guard plan.needsCollection(lost: origins) else { return [] }
    var sites: [String: any RefillSite] = others.filter { fenced.contains($0.key) && !lost.contains($0.key) }
      .compactMapValues(\.refill)
    guard !sites.isEmpty, let target = own.refill else { return ["no other region can confirm what it has"] }
    sites[winner] = target
    var collection: SurvivorCollection = SurvivorCollection(
      namespace: namespace, target: winner, sites: sites, deadline: .now() + .seconds(acceptsLoss ? 30 : 120),
      patience: patience, onEvent: { _ in try Task.checkCancellation() })
    let comparison: WatermarkComparison = WatermarkComparison(namespace: namespace, origins: origins, target: own)
    collection.complete = { await comparison.complete($0, in: others[$1]) }
    return try await collection.run(lost: origins).problems
  }
}

extension FailoverDecision {
  /// A decision of a command that leaves the activation to the voters.
  package static func askingVoters(_ home: NamespaceHome, basedOn: NamespaceHome) -> FailoverDecision {
    var decision: FailoverDecision = FailoverDecision(home, basedOn: basedOn)
    decision.asksVoters = true
    return decision
  }
}
