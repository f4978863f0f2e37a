import AdminClient
import EventLoops

/// The regions and witnesses that a file or a command names, as far as they answer.
package struct MeshMembers: Sendable {
  package private(set) var clients: [RegionClient] = []
  /// Why the others did not answer, by their given names.
  package private(set) var failures: [String: String] = [:]
  let group: any EventLoopGroup
  private var clusterNames: [String: String] = [:]

  package init(connecting named: [(name: String, endpoint: RegionEndpoint)], group: any EventLoopGroup) async throws {
    self.group = group
    let results: [Result<RegionClient, any Error>] = await named.results {
      try await RegionClient($0.endpoint, expecting: nil, group: group)
    }
    for (member, result) in zip(named, results) {
      switch result {
      case .success(let client):
        clients.append(client)
        clusterNames[member.name] = client.name
      case .failure(let error): failures[member.name] = "\(error)"
      }
    }
    try RegionClient.requireDistinct(clients)
    // Contexts that were mixed up would otherwise give each region the other's settings.
    for member in named {
      guard let own = clusterNames[member.name], own != member.name, named.contains(where: { $0.name == own }) else {
        continue
      }
      throw MeshError("the context of \(member.name) leads to region \(own); correct it with `meridian context add`")
    }
  }

  /// The given name itself for a member that did not answer.
  package func clusterName(of name: String) -> String { clusterNames[name] ?? name }

  func client(_ name: String) throws(MeshError) -> RegionClient {
    guard let client = clients.first(where: { $0.name == name }) else { throw MeshError("\(name) is unreachable") }
    return client
  }

  /// For operations that find their own way from these regions to the other members.
  func regionSet(_ names: [String]) -> RegionSet {
    let endpoints: [RegionEndpoint] = clients.map { client in
      var endpoint: RegionEndpoint = client.endpoint
      endpoint.name = client.name
      return endpoint
    }
    return RegionSet(
      endpoints.filter { names.contains($0.name ?? "") }, group: group,
      configured: { name in endpoints.first { $0.name == name } })
  }
}
