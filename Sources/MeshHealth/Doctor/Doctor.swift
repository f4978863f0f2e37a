import AdminClient
import Catalog
import EventLoops
import Members
import Statistics

/// Collects the facts for `meridian doctor`. It changes nothing.
package struct Doctor: Sendable {
  package struct Recovery: Decodable, Sendable {
    var underReplicatedLedgers: Int
    var unrecoverableLedgers: Int?
    var isEnabled: Bool
    var auditor: String?
    var orphanedLedgers: Int?
    var isPlacementCheckPending: Bool?

    package init(
      underReplicatedLedgers: Int, unrecoverableLedgers: Int? = nil, isEnabled: Bool, auditor: String?,
      orphanedLedgers: Int? = nil, isPlacementCheckPending: Bool? = nil
    ) {
      self.isPlacementCheckPending = isPlacementCheckPending
      (self.unrecoverableLedgers, self.orphanedLedgers) = (unrecoverableLedgers, orphanedLedgers)
      (self.underReplicatedLedgers, self.isEnabled, self.auditor) = (underReplicatedLedgers, isEnabled, auditor)
    }
  }

  static let settlingSeconds: Int = 4

  private let mesh: MeshClient
  private let listener: String?
  private let isStrict: Bool

  /// - Parameters:
  ///   - listener: the listener that must be reachable from this machine; nil to use any that is.
  ///   - isStrict: whether a destination that keeps nothing is a fault.
  package init(_ mesh: MeshClient, listener: String?, isStrict: Bool) {
    (self.mesh, self.listener, self.isStrict) = (mesh, listener, isStrict)
  }

  package func run() async -> [DoctorRow] { await report().rows }

  /// - Parameters:
  ///   - data: the directory of a local mesh, if the operator has given one.
  ///   - peer: the operator's endpoint for a witness that is not among the selected regions.
  package func report(data: String? = nil, peer: (String) throws -> RegionEndpoint? = { _ in nil }) async
    -> DoctorReport
  {
    let view: MeshView = await settledView()
    let asked: [(name: String, index: Int)] = view.members.filter(\.region.answered).compactMap { member in
      member.answer.map { (member.region.name, $0) }
    }
    let seen: [Result<InspectionFacts.Region, InspectionFacts.Failure>] = await asked.concurrentMap { name, index in
      await InspectionFacts.ask { try await inspect(name, at: index) }
    }
    var facts: InspectionFacts = InspectionFacts()
    for (region, result) in zip(asked, seen) { facts.regions[region.name] = result }
    await readPolicies(of: PolicyDrift.find(in: view.currentStatuses), in: asked, into: &facts)
    await readRevocations(in: asked, into: &facts)
    // Witnesses accept tokens too.
    let peers: [String] = facts.revocations.values.flatMap { (try? $0.get())?.peers ?? [] }
    var witnesses: [(name: String, index: Int)] = []
    for name in Set(peers).subtracting(view.members.map(\.region.name)).sorted() {
      if let index = mesh.regions.firstIndex(where: { $0.name == name }) { witnesses.append((name, index)) }
    }
    await readRevocations(in: witnesses, into: &facts)
    for witness in view.witnesses {
      facts.witnesses[witness.name] = await InspectionFacts.ask {
        try await inspect(witness: witness.name, at: witness.answer.map { mesh.regions[$0] } ?? peer(witness.name))
      }
    }
    var health: HealthFacts = HealthFacts(view, nowMs: WallClock.nowMs(), inspection: facts)
    for case (let name, .success(let witness)) in facts.witnesses { health.lag.deployments[name] = witness.deployment }
    health.lag.selectors = RegionSelectors(mesh.regions, data: data, in: health.lag)
    return DoctorReport(health, isStrict: isStrict)
  }

  private func inspect(witness name: String, at endpoint: RegionEndpoint?) async throws -> InspectionFacts.Witness {
    guard let endpoint else { throw InspectionFacts.Failure(description: "it has no context") }
    let client: AdminClient = try AdminClient(url: endpoint.adminURL, as: endpoint.identity, timeout: mesh.timeout)
    defer { client.close() }
    let reports: MeshReports = try await client.get("/meridian/v1/mesh/reports")
    guard reports.local.region == name else {
      throw InspectionFacts.Failure(description: "\(endpoint.adminURL) belongs to \(reports.local.region)")
    }
    var health: String = ""
    do { health = try await client.text("/admin/v2/brokers/health", query: ["details": "true"]) } catch {
      health = "\(error)"
    }
    return InspectionFacts.Witness(
      health: health, certificates: reports.local.report.certificates ?? [],
      deployment: Deployment(reports.local.deployment))
  }

  private func settledView() async -> MeshView {
    var view = await mesh.collector().view { WallClock.nowMs() }
    for _ in 0..<Self.settlingSeconds where view.isMeasuring {
      await pauseUnlessCancelled(for: .seconds(1))
      view = await mesh.collector().view { WallClock.nowMs() }
    }
    return view
  }

  private func inspect(_ region: String, at index: Int) async throws -> InspectionFacts.Region {
    let client: AdminClient = try mesh.client(index)
    let (brokers, settings) = try await BrokerProbe(
      region: region, endpoint: mesh.regions[index], client: client, listener: listener, timeout: mesh.timeout
    ).run()
    var seen: InspectionFacts.Region = await InspectionFacts.Region(
      brokers: brokers, settings: .success(settings),
      owners: InspectionFacts.ask { try await client.get("/meridian/v1/bundles") },
      recovery: InspectionFacts.ask { try await client.get("/api/v1/autorecovery/details") },
      objectStores: InspectionFacts.ask { try await client.get("/meridian/v1/object-stores") },
      transactions: InspectionFacts.ask {
        try await client.get(
          "/meridian/v1/transactions", query: ["olderThanSeconds": "\(TransactionChecks.heldBackSeconds)"])
      },
      members: InspectionFacts.ask { try await client.get("/meridian/v1/members") })
    if case .success(let list) = seen.members,
      list.etcdProblem != nil || !list.etcdAlarms.isEmpty
        || list.members.contains(where: { $0.kind == .etcd && $0.state != .up })
    {
      let settings: [String: String]? = try? await client.get(
        "/admin/v2/brokers/internal-configuration", as: [String: String].self)
      seen.etcdURL = settings?["metadataStoreUrl"]
    }
    return seen
  }

  private func readRevocations(in regions: [(name: String, index: Int)], into facts: inout InspectionFacts) async {
    let answers: [Result<RegionRevocations, InspectionFacts.Failure>] = await regions.concurrentMap { region in
      await InspectionFacts.ask { try await mesh.client(region.index).get("/meridian/v1/revocations") }
    }
    for (region, answer) in zip(regions, answers) { facts.revocations[region.name] = answer }
  }

  private func readPolicies(
    of drift: [PolicyDrift], in regions: [(name: String, index: Int)], into facts: inout InspectionFacts
  ) async {
    let requests: [(namespace: String, region: String, index: Int)] = drift.prefix(50).flatMap { drift in
      regions.filter { drift.states[$0.name] != nil }.map { (drift.namespace, $0.name, $0.index) }
    }
    let answers: [Result<NamespacePolicies, InspectionFacts.Failure>] = await requests.concurrentMap { request in
      await InspectionFacts.ask {
        let name: NamespaceName = try NamespaceName(request.namespace)
        return try await mesh.client(request.index).get(
          AdminClient.path("/admin/v2/namespaces", name.tenant, name.localName))
      }
    }
    for (request, answer) in zip(requests, answers) {
      switch answer {
      case .success(let policies):
        facts.policies[request.namespace, default: [:]][request.region] = policies.comparableValues(in: request.region)
      case .failure(let failure): facts.unreadPolicies[request.region] = failure
      }
    }
  }
}
