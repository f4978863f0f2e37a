import Catalog
import EventLoops
import Failover
import MeshHealth

/// What an operator asks of `meridian replication refill`. It decides the part of each region, and checks that it can play it.
package struct RefillRequest: Sendable {
  package struct Proposal: OperationPlan {
    package let plan: RefillPlan
    package let setup: RefillSetup
    /// The target, and the regions that send to it.
    package let regions: [RegionClient]
    package let findings: [Finding]

    package var changes: [RegionChange] { setup.linkChanges + setup.namespaceChanges }

    package var steps: [String] {
      changes.steps + (plan.replaces ? ["Delete the copy in \(plan.order.region)"] : [])
        + ["Send the messages from \(plan.order.sources.joined(separator: ", ")) to \(plan.order.region)"]
    }

    /// What to tell the operator if the run stops early.
    package var unfinished: String {
      let held: String = plan.order.holdsProducers ? " Once begun, it holds producers until it ends." : ""
      return "The refill is not finished.\(held) Repeat the command, or add --cancel."
    }
  }

  /// Leaves most of a 1 Gbit/s link to live replication.
  package static let defaultBytesPerSecond: Int64 = 32 << 20

  package let namespace: NamespaceName
  package var topic: TopicName?
  /// Sources in addition to the namespace's regions. The policies come from the first.
  package var extraSources: [String] = []
  package var lost: [String] = []
  /// The regions that neither send nor count as lost.
  package var omitted: [String] {
    get { options.omitted }
    set { options.omitted = newValue }
  }
  /// Nil keeps the rate of the refill in progress.
  package var bytesPerSecond: Int64?
  package var allowsProducers: Bool = false
  package var options: RefillPlan.Options = RefillPlan.Options()

  package init(_ namespace: NamespaceName) { self.namespace = namespace }

  /// Changes nothing.
  /// - Parameter others: the other regions of the namespace. The policies come from the first one that is a source.
  func propose(for target: RegionClient, others: [RegionClient], unavailable: [(name: String, reason: String)])
    async throws -> Proposal
  {
    let stored: RefillOrder? = try await state(in: target, target.name).order
    var senders: [RegionClient] = []
    for region in others where !omitted.contains(region.name) {
      let state: RefillState = try await state(in: region, target.name)
      guard state.hasNamespace else { continue }
      if lost.contains(region.name) { throw MeshError("region \(region.name) answers, so it cannot be --lost") }
      senders.append(region)
    }
    // A region that answers without the namespace has lost its data too.
    let gone: Set<String> = Set(lost + (stored?.lostRegions ?? []) + others.map(\.name))
      .subtracting(senders.map(\.name) + omitted)
    if let (name, reason) = unavailable.first(where: { !gone.contains($0.name) && !omitted.contains($0.name) }) {
      throw MeshError(
        "\(reason) If \(name) is permanently lost, add --lost \(name). To refill without it, add --without \(name). "
          + "Either way, messages that only \(name) has may become gaps.")
    }
    let sources: [RegionClient] = try await sources(among: senders, of: target.name)
    var order: RefillOrder = RefillOrder(
      id: stored?.id ?? WallClock.nowMs(), region: target.name, sources: sources.map(\.name).sorted(),
      lostRegions: gone.sorted(), topic: topic?.description,
      holdsProducers: !allowsProducers && stored?.holdsProducers != false,
      bytesPerSecond: bytesPerSecond ?? stored?.bytesPerSecond ?? Self.defaultBytesPerSecond)
    if options.replaces, options.allowsLoss { order.abandonsUnsendable = true }
    try order.check()
    let coordinator: RefillCoordinator = coordinator(target: target.name, regions: senders + [target])
    let plan: RefillPlan = try await coordinator.plan(order, options)
    let named: Set<String> = Set(others.map(\.name) + unavailable.map(\.name) + [target.name])
    if let unknown = (lost + omitted).first(where: { !named.contains($0) && !plan.origins.contains($0) }) {
      throw MeshError("\(unknown) is not a region of \(namespace), and no source has messages from it")
    }
    let unchecked: [String] = try await requireResidency(of: plan, senders: senders)
    if let refusal = plan.refusal { throw MeshError(refusal) }
    let setup: RefillSetup = try await RefillSetup(plan, of: namespace, target: target, sources: sources)
    let strangers: [String] = plan.origins.subtracting(named).subtracting(gone).subtracting(omitted).sorted().map {
      "The messages from \($0) are not restored. To get them, run `meridian replication refill \(namespace) --region "
        + "\(target.name)` with --from \($0), or with --lost \($0) if it is gone or has left the namespace"
    }
    return Proposal(
      plan: plan, setup: setup, regions: senders + [target],
      findings: (plan.warnings + setup.warnings + strangers + unchecked).map { Finding(.operation, .warning, $0) })
  }

  func coordinator(target: String, regions: [RegionClient]) -> RefillCoordinator {
    var sites: [String: any RefillSite] = [:]
    for region in regions where !omitted.contains(region.name) { sites[region.name] = region }
    return RefillCoordinator(namespace, target: target, sites: sites)
  }

  private func state(in region: RegionClient, _ target: String) async throws -> RefillState {
    let state: RefillState
    do { state = try await region.refillState(of: namespace, to: region.name) } catch
      where region.name != target
    {
      throw MeshError("\(error). To refill without it, add --without \(region.name).")
    }
    if let reason = state.pending.first { throw MeshError("region \(region.name): \(reason)") }
    if let order = state.order, (order.purpose, order.region) != (.refill, target) || order.topic != topic?.description
    {
      throw MeshError("region \(region.name): \(order.conflict(in: namespace))")
    }
    return state
  }

  /// Throws if a source would forward messages that their origin keeps out of the target (R3). Returns a warning for
  /// each lost origin whose rules are unknown.
  private func requireResidency(of plan: RefillPlan, senders: [RegionClient]) async throws -> [String] {
    var reports: [MeshReports] = []
    for region in senders {
      if let answer: MeshReports = try await region.find(AdminPath.meridian(["mesh", "reports"])) {
        reports.append(answer)
      }
    }
    let rules: OriginRules = OriginRules(of: namespace.description, in: reports)
    let target: String = plan.order.region
    var warnings: [String] = []
    for origin in plan.origins.subtracting([target]).sorted() {
      let isLost: Bool = plan.order.lostRegions.contains(origin)
      guard let denied = rules.denied[origin], let incarnation = rules.incarnations[origin] else {
        if isLost {
          warnings.append(
            "No source knows the residency rules of \(origin). Check that its messages may enter \(target)")
        }
        continue
      }
      guard denied.contains(target) else { continue }
      let rule: String = "a rule of \(origin) keeps its messages of \(namespace) out of \(target)"
      // The sources forward an earlier incarnation's messages even if its region is left out.
      let current: String = "\(incarnation)"
      var remedies: [String] = []
      for topic in plan.topics {
        for (source, copy) in topic.sources where !copy.excludesTarget {
          guard copy.watermarks.contains(where: { $0.region == origin && $0.incarnation != current }) else { continue }
          let others: [String] = Set(copy.destinations + [source]).subtracting([target]).sorted()
          remedies.append(
            "  in \(source): meridian topics set-replication-clusters \(topic.name.partitionedTopic) --clusters "
              + others.joined(separator: ","))
        }
      }
      guard remedies.isEmpty else {
        let refusal: [String] = [
          "\(rule), but a refill would send those from before \(origin) was rebuilt.",
          "Remove the rule, or keep these topics out of \(target). Then repeat the command:",
        ]
        throw MeshError(lines: refusal + Set(remedies).sorted())
      }
      if isLost { throw MeshError("\(rule). To refill the other messages, use --without \(origin) instead of --lost") }
    }
    return warnings
  }

  private func sources(among senders: [RegionClient], of target: String) async throws -> [RegionClient] {
    var sources: [RegionClient] = []
    for region in senders {
      let policies: NamespacePolicies = try await region.get(AdminPath.namespace(namespace))
      let tenant: TenantInfo = try await region.get(AdminPath.pulsar(["tenants", namespace.tenant]))
      // `meridian leave` removes a region from the tenant too, and the setup adds it again.
      let hasLeft: Bool = try await !region.otherClusters().contains(target)
      let isAllowed: Bool = [policies.allowedClusters, hasLeft ? [] : tenant.allowedClusters].allSatisfy {
        $0.isEmpty || $0.contains(target)
      }
      guard isAllowed, !policies.residencyDeny.contains(target),
        try await region.withheldRegions(of: namespace)[target] == nil
      else {
        throw MeshError(
          "region \(region.name) may not send \(namespace) to \(target): check its residency rules, and the allowed "
            + "clusters of the tenant and the namespace. To refill without its messages, add --without \(region.name)")
      }
      if let relay = policies.relay, relay.contains(region.name), relay.contains(target),
        !relay.isLinked(region.name, target)
      {
        continue
      }
      sources.append(region)
    }
    guard !sources.isEmpty else {
      throw MeshError("found no region that can send \(namespace) to \(target): specify one with --from")
    }
    return sources
  }
}
