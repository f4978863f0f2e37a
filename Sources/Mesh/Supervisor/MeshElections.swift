import AdminClient
import Catalog
import EventLoops
import Failover
import MeshHealth
import MeshOperations

/// Applies the `autoFailover` keys of a local mesh. Doing it again changes nothing, and never moves the active region.
struct MeshElections {
  /// Regions that have just started need a moment to exchange the reports that the failover plan checks.
  private static let settlingTime: TimeAmount = .seconds(20)

  let topology: Topology
  let identity: AdminIdentity
  let group: any EventLoopGroup
  let progress: @Sendable (String) async -> Void

  func disable() async throws {
    for namespace in topology.namespaces where namespace.autoFailover?.isEnabled == false {
      guard try await !votes(on: namespace).isEmpty else { continue }
      try await apply(.disable, to: namespace, "disable")
    }
  }

  func enable() async throws {
    for namespace in topology.namespaces {
      guard let wanted = namespace.autoFailover, wanted.isEnabled, let first = namespace.regions.first else { continue }
      let regions: Set<String> = Set(namespace.regions)
      let witness: String? = regions.count == 2 ? topology.witness?.name : nil
      // The operation waits for an eligible standby, which must not fail the restart of a region during a drill.
      let matching: Int = try await votes(on: namespace).count {
        Set($0.policy.regions) == regions && $0.policy.witness == witness && Self.options(of: $0) == wanted
      }
      guard matching < regions.count else { continue }
      var settings: AutoFailoverOperation.Settings = AutoFailoverOperation.Settings(active: first, witness: witness)
      settings.keepsActiveRegion = true
      (settings.observes, settings.continuesAlone) = (wanted.observes, wanted.continuesAlone)
      (settings.allowsLoss, settings.failsBack) = (wanted.allowsLoss, wanted.failsBack)
      try await apply(.enable(settings), to: namespace, "enable")
    }
  }

  private static func options(of vote: AutoFailoverState) -> Topology.AutoFailover {
    Topology.AutoFailover(
      isEnabled: vote.policy.mode != .off, observes: vote.policy.mode == .observing,
      continuesAlone: vote.policy.continuesAlone, allowsLoss: vote.policy.allowsLoss, failsBack: vote.policy.failsBack)
  }

  private func endpoint(_ region: Topology.Region) -> RegionEndpoint {
    RegionEndpoint(name: region.name, adminURL: region.url("http", \.httpPort), identity: identity)
  }

  /// Those of the namespace's regions, without the witness's.
  private func votes(on namespace: Topology.Namespace) async throws -> [AutoFailoverState] {
    var votes: [AutoFailoverState] = []
    for region in topology.regions where namespace.regions.contains(region.name) {
      let client: AdminClient = try AdminClient(
        url: endpoint(region).adminURL, as: identity, timeout: .seconds(30), group: group)
      defer { client.close() }
      let all: [AutoFailoverState] = try await patiently { try await client.get("/meridian/v1/failover/auto") }
      votes += all.filter { $0.namespace == namespace.name }
    }
    return votes
  }

  private func apply(_ change: AutoFailoverOperation.Change, to namespace: Topology.Namespace, _ verb: String)
    async throws
  {
    let members: [RegionEndpoint] = topology.members.map(endpoint)
    let regions: RegionSet = RegionSet(
      members.filter { namespace.regions.contains($0.name ?? "") }, group: group,
      configured: { name in members.first { $0.name == name } })
    let operation: AutoFailoverOperation = AutoFailoverOperation(
      change, of: try NamespaceName(namespace.name), in: regions)
    do {
      let plan: AutoFailoverPlan = try await patiently {
        let plan: AutoFailoverPlan = try await operation.plan()
        let problems: [String] = plan.findings.filter { $0.severity == .critical }.flatMap(\.lines)
        guard problems.isEmpty else { throw MeshError(lines: problems) }
        return plan
      }
      for finding in plan.findings where finding.severity == .warning {
        await progress("warning: \(namespace.name): \(finding.text)")
      }
      _ = try await operation.run(plan) { _ in }
    } catch {
      throw MeshError("failed to \(verb) `autoFailover` of namespace \(namespace.name): \(error)")
    }
    await progress("automatic failover of \(namespace.name) is \(verb)d")
  }

  private func patiently<Value>(_ attempt: () async throws -> Value) async throws -> Value {
    let deadline: NIODeadline = .now() + Self.settlingTime
    while true {
      do { return try await attempt() } catch {
        guard NIODeadline.now() < deadline else { throw error }
      }
      try await pause(for: .milliseconds(500))
    }
  }
}
