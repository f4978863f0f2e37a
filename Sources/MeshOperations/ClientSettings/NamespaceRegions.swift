import Catalog
import Failover

/// The regions of one namespace, as its clients see them.
struct NamespaceRegions: Sendable {
  let namespace: NamespaceName
  let clients: [RegionClient]
  let survey: FailoverSurvey
  let usesTLS: Bool
  let regions: [ClientSetup.Region]
  let hosts: [RegionHost]

  /// Throws unless every region answers.
  init(of namespace: NamespaceName, in mesh: FailoverMesh) async throws {
    let survey: FailoverSurvey = try await mesh.survey(of: namespace)
    guard survey.unreachable.isEmpty else {
      throw MeshError(
        lines: survey.unreachable.map { "region \($0) is unreachable: \($1)" }.sorted()
          + ["Nothing was written, because the settings must cover every region."])
    }
    let clients: [RegionClient] = mesh.clients(of: namespace)
    guard clients.count > 1 else {
      throw MeshError("namespace \(namespace) is not replicated to another Meridian region")
    }
    var addresses: [BrokerAddress] = []
    for client in clients {
      addresses.append(try await client.state(of: namespace).clientAddress(seenFrom: client.endpoint))
    }
    let usesTLS: Bool = addresses.allSatisfy { !$0.serviceURLTLS.isEmpty }
    let regions: [ClientSetup.Region] = zip(clients, addresses).map {
      ClientSetup.Region(name: $0.name, serviceUrl: usesTLS ? $1.serviceURLTLS : $1.serviceURL)
    }
    guard !regions.contains(where: \.serviceUrl.isEmpty) else {
      throw MeshError(
        "the regions have no scheme in common: all need a pulsar+ssl:// address, or all a pulsar:// address")
    }
    hosts = try zip(clients, addresses).flatMap { try RegionHost.all(of: $0.name, at: $1, usesTLS: usesTLS) }
    self.namespace = namespace
    self.clients = clients
    self.survey = survey
    self.usesTLS = usesTLS
    self.regions = regions
  }

  var isAutomatic: Bool { survey.states.values.contains { $0.auto?.isDisabled == false } }

  /// The active region's, if the regions disagree.
  var sharedAddress: SharedAddress? {
    if let active = survey.home.region, let state = survey.states[active] { return state.sharedAddress }
    return clients.compactMap { survey.states[$0.name]?.sharedAddress }.first
  }

  var agreesOnSharedAddress: Bool { Set(survey.states.values.map(\.sharedAddress)).count <= 1 }

  var activeHostsFirst: [RegionHost] { hosts.startingWith(region: survey.home.region) }

  /// Nil without a shared address.
  func behindSharedAddress() throws -> BalancedNamespace? {
    guard let shared = sharedAddress else { return nil }
    guard usesTLS else {
      throw MeshError("the shared address \(shared) of \(namespace) needs a pulsar+ssl:// address in every region")
    }
    return try BalancedNamespace(namespace, at: shared, before: activeHostsFirst)
  }
}

extension FailoverMesh {
  /// The namespaces for which a region that has answered stores a shared address.
  func namespacesWithSharedAddress() throws -> [NamespaceName] {
    try namespaces().filter { (namespace: NamespaceName) -> Bool in
      let states: [FailoverState] = members(of: namespace, around: nil).flatMap { self[$0]?.listed ?? [] }
      return states.contains { $0.namespace == namespace.description && $0.sharedAddress != nil }
    }
  }
}
