import AdminClient
import Catalog
import Failover
import Inputs
import MeshHealth

/// The regions that a failover command can talk to, each with its own credentials.
package struct FailoverMesh: Sendable {
  private(set) var regions: [FailoverRegion] = []
  /// Why a region did not answer, by its name or else its address.
  private var failures: [String: String] = [:]

  /// Asks the endpoints in parallel, and then the regions that they replicate with.
  /// - Parameter find: the endpoint of such a region, given its name and the admin URL that its peers have for it.
  package init(
    _ endpoints: [RegionEndpoint], timeout: Duration, find: (String, String?) throws -> RegionEndpoint?
  ) async throws {
    var (next, sought) = (endpoints, Set<String>())
    while !next.isEmpty {
      try await connect(next, timeout: timeout)
      next = []
      for region in regions {
        var peers: [String] = region.contacts.map(\.origin.region)
        for state in region.listed { peers += Self.peers(in: state) + (state.home.takeover?.regions ?? []) }
        for name in peers where self[name] == nil && failures[name] == nil && sought.insert(name).inserted {
          if let endpoint = try find(name, region.reports.adminUrls[name]?.first) { next.append(endpoint) }
        }
      }
    }
    guard !regions.isEmpty else {
      throw MeshError("no region responded: " + failures.map { "\($0): \($1)" }.sorted().joined(separator: " "))
    }
  }

  subscript(name: String) -> FailoverRegion? { regions.first { $0.name == name } }

  /// The region with this cluster name or context name.
  package func region(_ name: String) throws(MeshError) -> FailoverRegion {
    if let region = self[name] ?? regions.first(where: { $0.endpoint.name == name }) { return region }
    throw MeshError("region \(name.shown) is unreachable: \(failure(of: name))")
  }

  /// The namespaces that are replicated or have failed over.
  package func namespaces() throws -> [NamespaceName] {
    var names: Set<String> = []
    for region in regions {
      names.formUnion(region.listed.map(\.namespace))
      for contact in region.contacts where self[contact.origin.region] == nil {
        names.formUnion(contact.completeThroughMs.keys)
      }
    }
    return try names.sorted().map { try NamespaceName($0) }
  }

  /// The Meridian regions that exchange a namespace with `start`, directly or not, and `start` itself. An unrelated
  /// region can have a namespace of the same name.
  /// - Parameter start: nil for the first region that replicates the namespace.
  package func members(of namespace: NamespaceName, around start: String?) -> Set<String> {
    let name = namespace.description
    let groups: [[String]] = regions.compactMap { region in
      let state = region.listed.first { $0.namespace == name }
      // The destination of one-way replication does not list its source, which may be down.
      let sources = region.contacts.filter { self[$0.origin.region] == nil && $0.completeThroughMs[name] != nil }
      guard state != nil || !sources.isEmpty else { return nil }
      let peers: [String] = state.map(Self.peers) ?? []
      return [region.name] + peers + sources.map(\.origin.region)
    }
    var members: Set<String> = [start ?? groups.first?.first ?? regions[0].name]
    while let group = groups.first(where: { !members.isDisjoint(with: $0) && !members.isSuperset(of: $0) }) {
      members.formUnion(group)
    }
    return members
  }

  package func coordinator(of namespace: NamespaceName, around start: String? = nil) -> FailoverCoordinator {
    var sites: [String: any FailoverSite] = [:]
    for name in members(of: namespace, around: start) {
      sites[name] = AbsentRegion(error: MeshError(failure(of: name)))
      if let region = self[name] { sites[name] = region }
    }
    return FailoverCoordinator(namespace, sites: sites)
  }

  /// The state of a namespace in all of its regions. Throws if none of them reports it.
  package func survey(of namespace: NamespaceName, around start: String? = nil) async throws -> FailoverSurvey {
    let survey = await coordinator(of: namespace, around: start).survey()
    guard !survey.states.isEmpty else { throw MeshError(survey.unreachable.values.sorted().joined(separator: "; ")) }
    return survey
  }

  private func failure(of name: String) -> String {
    let urls: [String] = regions.flatMap { $0.reports.adminUrls[name] ?? [] }
    if let known = ([name] + urls).compactMap({ failures[$0] }).first { return known }
    let remedy = "no context or address with that name answered; add one with `meridian context add` or --admin-url."
    return ([remedy] + failures.values.sorted()).joined(separator: " ")
  }

  private static func peers(in state: FailoverState) -> [String] {
    let named: [String?] = [state.home.region, state.home.transition?.to]
    return state.destinations.filter { !state.pulsarClusters.contains($0) } + named.compactMap { $0 }
  }

  private mutating func connect(_ endpoints: [RegionEndpoint], timeout: Duration) async throws {
    let answers = await endpoints.results(atOnce: endpoints.count) { try await FailoverRegion($0, timeout: timeout) }
    for (endpoint, answer) in zip(endpoints, answers) {
      switch answer {
      case .failure(let error): failures[endpoint.name ?? endpoint.adminURL] = "\(error)"
      case .success(let region):
        if self[region.name] == nil { regions.append(region) }
        guard let twin = self[region.name], twin.reports.local.origin != region.reports.local.origin else { continue }
        throw MeshError(
          "\(twin.endpoint.adminURL) and \(endpoint.adminURL) are different regions named \(region.name): "
            + "select the regions with --context")
      }
    }
  }
}

extension Array where Element: Sendable {
  /// The outcome of `work` for each element, in order. One failure does not stop the others.
  package func results<Value: Sendable>(
    atOnce limit: Int = 8, _ work: @escaping @Sendable (Element) async throws -> Value
  ) async -> [Result<Value, any Error>] {
    await withTaskGroup(of: (Int, Result<Value, any Error>).self) { group in
      var done: [(Int, Result<Value, any Error>)] = []
      for (index, element) in enumerated() {
        if index >= limit, let result = await group.next() { done.append(result) }
        group.addTask {
          do {
            let value: Value = try await work(element)
            return (index, .success(value))
          } catch { return (index, .failure(error)) }
        }
      }
      for await result in group { done.append(result) }
      return done.sorted { $0.0 < $1.0 }.map(\.1)
    }
  }
}
