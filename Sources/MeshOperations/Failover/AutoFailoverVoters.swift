import Catalog
import Election
import EventLoops
import Failover

/// The admin APIs of a namespace's voters. One that did not answer at first is not asked again, so it delays no step.
struct AutoFailoverVoters: Sendable {
  let namespace: NamespaceName
  private(set) var clients: [RegionClient]
  private var absent: [String: String]
  private let group: any EventLoopGroup
  private let timeout: Duration

  /// - Parameter witness: one to ask besides those that the regions' votes name.
  init(
    of namespace: NamespaceName, _ survey: FailoverSurvey, witness: String?, in mesh: FailoverMesh,
    _ regions: RegionSet,
    timeout: Duration
  ) async {
    (self.namespace, absent, group, self.timeout) = (namespace, survey.unreachable, mesh.group, timeout)
    clients = survey.states.keys.sorted().compactMap { mesh[$0]?.client }
    for name in Set(survey.states.values.compactMap(\.auto?.policy.witness) + [witness].compactMap { $0 }).sorted() {
      await addWitness(name, from: WitnessFinder(regions: regions, mesh: mesh, timeout: timeout))
    }
  }

  private mutating func addWitness(_ name: String, from finder: WitnessFinder) async {
    guard !clients.contains(where: { $0.name == name }) else { return }
    do {
      let witness: RegionClient = try await finder.witness(named: name)
      if !clients.contains(where: { $0.name == witness.name }) { clients.append(witness) }
    } catch { absent[name] = "\(error)" }
  }

  /// The name under which a context's voter votes.
  func clusterName(_ name: String) -> String {
    (clients.first { $0.name == name } ?? clients.first { $0.endpoint.name == name })?.name ?? name
  }

  func status() async -> AutoFailoverStatus {
    let answers: [Result<AutoFailoverState?, any Error>] = await clients.results { client in
      try await withTimeout(TimeAmount(timeout), on: group.any()) { () -> AutoFailoverState? in
        try await client.find(AdminPath.failover(namespace, "auto"))
      }
    }
    var status: AutoFailoverStatus = AutoFailoverStatus(unreachable: absent)
    for (client, answer) in zip(clients, answers) { status.add(answer, of: client.name) }
    return status
  }

  func send(_ order: AutoFailoverOrder, to voter: String) async throws -> AutoFailoverAnswer {
    try await client(voter).post(AdminPath.failover(namespace, "auto"), order)
  }

  func home(in region: String) async throws -> NamespaceHome { try await client(region).state(of: namespace).home }

  private func client(_ name: String) throws -> RegionClient {
    if let client = clients.first(where: { $0.name == name }) { return client }
    throw MeshError("\(name) is unreachable: \(absent[name] ?? "it was not found")")
  }
}
