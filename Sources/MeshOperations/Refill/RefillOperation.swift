import Catalog
import Failover
import MeshHealth

/// Restores a namespace or topic in one region from the copies in the other regions.
package struct RefillOperation: MeshOperation {
  /// How long to wait without any progress.
  package var stallTimeout: Duration = .seconds(300)

  /// Whether a target that has started closed to clients stays so after its last namespace.
  package var keepsClosed: Bool = false

  private let request: RefillRequest
  private let target: String
  private let regions: RegionSet

  /// - Parameter target: the cluster name or context name of the region to refill.
  package init(_ request: RefillRequest, of target: String, in regions: RegionSet) {
    (self.request, self.target, self.regions) = (request, target, regions)
  }

  package func plan() async throws -> RefillRequest.Proposal {
    var regions: RegionSet = regions
    let client: RegionClient = try await regions.region(target)
    let others: RefillPeers = try await RefillPeers(of: client.name, client, request, in: &regions)
    return try await request.propose(for: client, others: others.available, unavailable: others.unavailable)
  }

  /// Returns what the refill has left out, and whether it has opened the target to clients.
  package func run(
    _ proposal: RefillRequest.Proposal, progress: @escaping @Sendable (RefillCoordinator.Progress) -> Void
  ) async throws -> [String] {
    try await SourceCheck(request: request, proposal: proposal).run(progress: progress)
    let missing: [String]
    do {
      try await proposal.setup.apply()
      let result: (notes: [String], missing: [String]) = try await restore(proposal, progress: progress)
      missing = result.missing
      if missing.isEmpty {
        return try await result.notes + regionalPolicies(after: proposal) + openIfComplete(after: proposal)
      }
    } catch {
      let isSuperseded: Bool = (error as? FailoverError)?.kind == .superseded
      throw MeshError(lines: ["\(error)"] + (isSuperseded ? [] : [proposal.unfinished]))
    }
    throw MeshError(lines: missing)
  }

  /// Sends and compares the messages, once the proposal's setup is applied.
  func restore(_ proposal: RefillRequest.Proposal, progress: @escaping @Sendable (RefillCoordinator.Progress) -> Void)
    async throws -> (notes: [String], missing: [String])
  {
    var coordinator: RefillCoordinator = request.coordinator(
      target: proposal.plan.order.region, regions: proposal.regions)
    coordinator.stallTimeout = stallTimeout
    coordinator.onProgress = { progress($0) }
    var check = RefillCheck(request: request, proposal: proposal)
    if proposal.plan.refusal == nil { try await check.begin() }
    let notes: [String] = try await coordinator.run(proposal.plan)
    let missing: [String] = try await check.conclude()
    return (notes + check.notes, missing)
  }

  /// No other region knows which of them the target had.
  private func regionalPolicies(after proposal: RefillRequest.Proposal) -> [String] {
    guard request.topic == nil, !proposal.plan.replaces else { return [] }
    var notes: [String] = []
    if let source = proposal.setup.unsyncedSource {
      notes.append(
        "\(request.namespace) does not sync its policies, so \(proposal.plan.order.region) now has the policies and grants of "
          + "\(source), even those meant only for \(source). Check them, or run `meridian mesh apply` with --prune")
    }
    return notes + [
      "A refill does not copy backup and protection. If \(proposal.plan.order.region) has lost them, set them again with "
        + "`meridian backup enable` and `meridian namespaces protect`, or with `meridian mesh apply`"
    ]
  }

  /// Returns what to tell the operator about a target that was closed to clients.
  private func openIfComplete(after proposal: RefillRequest.Proposal) async throws -> [String] {
    let name: String = proposal.plan.order.region
    guard request.topic == nil, let region = proposal.regions.first(where: { $0.name == name }) else { return [] }
    try await RegionOpening.noteRefilled(request.namespace, in: region)
    var opening: RegionOpening = RegionOpening(target, in: regions)
    opening.ignored = request.omitted + proposal.plan.order.lostRegions
    let plan: RegionOpening.Plan = try await opening.plan()
    guard plan.isClosed else { return [] }
    guard plan.findings.isEmpty, !keepsClosed else {
      return plan.findings.map(\.text)
        + ["\(name) stays closed to clients. To open it now, run: meridian replication open --region \(name)"]
    }
    try await opening.run(plan) { _ in }
    return ["\(name) is now open to clients"]
  }
}

/// Ends the refill in progress. The sources can stop even if the target is lost again.
package struct RefillCancellation: MeshOperation {
  package struct Plan: OperationPlan {
    /// The cluster name, if the target answered.
    package let target: String
    /// Why it did not answer.
    package let targetFailure: String?
    package let regions: [RegionClient]
    package let findings: [Finding]

    package var steps: [String] { ["Stop the refill of \(target)", "Admit producers in \(target)"] }
  }

  private let request: RefillRequest
  private let target: String
  private let regions: RegionSet

  package init(_ request: RefillRequest, of target: String, in regions: RegionSet) {
    (self.request, self.target, self.regions) = (request, target, regions)
  }

  package func plan() async throws -> Plan {
    var regions: RegionSet = regions
    var (client, failure): (RegionClient?, String?) = (nil, nil)
    do { client = try await regions.region(target) } catch { failure = "\(error)" }
    let name: String = client?.name ?? target
    let others: RefillPeers = try await RefillPeers(of: name, client, request, in: &regions)
    let reached: [RegionClient] = others.available + [client].compactMap { $0 }
    // The run reports a target that does not answer.
    let order: RefillOrder? = try? await client?.refillState(of: request.namespace, to: name).order
    let partial: Finding = Finding(
      .operation, .warning, of: .init(region: name),
      "The rest of the history reaches \(name) without the refill's verdicts, so \(name) may show parts of void transactions. "
        + "Refill the unfinished topics with --replace.")
    return Plan(
      target: name, targetFailure: failure, regions: reached.filter { !request.omitted.contains($0.name) },
      findings: (order?.voidTransactions == nil ? [] : [partial])
        + others.unavailable.map {
          Finding(
            .operation, .warning, of: .init(region: $0.name),
            "\($0.name) is unreachable. If it returns, repeat this command with --from \($0.name).")
        })
  }

  /// Returns whether a refill was in progress.
  package func run(_ plan: Plan, progress: @escaping @Sendable (()) -> Void) async throws -> Bool {
    let coordinator: RefillCoordinator = request.coordinator(target: plan.target, regions: plan.regions)
    return try await !coordinator.cancel(topic: request.topic?.description).isEmpty
  }
}

/// The regions of a refill other than its target.
private struct RefillPeers {
  private(set) var available: [RegionClient] = []
  private(set) var unavailable: [(name: String, reason: String)] = []

  init(of target: String, _ client: RegionClient?, _ request: RefillRequest, in regions: inout RegionSet) async throws {
    for name in request.extraSources { available.append(try await regions.region(name)) }
    let listed: [RegionClient]
    (listed, unavailable) = try await regions.regions(of: request.namespace)
    var seen: Set<String> = [target]
    available = (available + listed).filter { seen.insert($0.name).inserted }
    seen.formUnion(unavailable.map(\.name))
    // No region lists a source that an earlier run got from --from.
    let known: RefillCoordinator = request.coordinator(target: target, regions: available + [client].compactMap { $0 })
    for name in await known.missingSources() where !seen.contains(name) {
      do { available.append(try await regions.region(name)) } catch { unavailable.append((name, "\(error)")) }
    }
  }
}
