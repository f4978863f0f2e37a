import AdminClient
import Catalog
import Inputs

/// Finds a witness as regions are found: by a context, an explicit address, or the regions' cluster records.
struct WitnessFinder: Sendable {
  private struct Identity: Decodable { let name: String }

  let regions: RegionSet
  let mesh: FailoverMesh
  let timeout: Duration

  /// - Parameter name: its cluster name or context name.
  func witness(named name: String) async throws -> RegionClient {
    var candidates: [RegionEndpoint] = regions.selected.filter { $0.name == name }
    if candidates.isEmpty {
      candidates = regions.selected.filter { $0.name == nil }
      if let peer = try regions.peer(named: name, at: mesh.adminURL(of: name)) { candidates.append(peer) }
      // Its context can have another name.
      candidates += regions.selected.filter { $0.name.map { mesh[$0] == nil } == true }
    }
    let results: [Result<String, any Error>] = await candidates.results { try await identity(at: $0) }
    var failure: String = "no witness with that name was found; add it with `meridian context add` or --admin-url"
    for (endpoint, result) in zip(candidates, results) {
      switch result {
      case .success(let own) where own == name || endpoint.name == name:
        return try RegionClient(endpoint, named: own, for: .failover, timeout: timeout, group: regions.group)
      case .failure(let error) where endpoint.name == name: failure = "\(error)"
      default: continue
      }
    }
    throw MeshError(failure)
  }

  private func identity(at endpoint: RegionEndpoint) async throws -> String {
    let probe: AdminClient = try AdminClient(
      url: endpoint.adminURL, as: endpoint.identity, timeout: timeout, group: regions.group)
    defer { probe.close() }
    let identity: Identity
    do throws(AdminClientError) { identity = try await probe.get(AdminPath.meridian(["witness"])) } catch {
      guard error.status == 404 else { throw RegionClient.Purpose.failover.failure(error) }
      throw MeshError("\(endpoint.adminURL) is not a witness: start one with `meridian witness`")
    }
    guard NamespaceName.isValidPart(identity.name) else {
      throw MeshError("\(endpoint.adminURL) did not report a valid cluster name")
    }
    return identity.name
  }
}
