import AdminClient
import Catalog
import EventLoops
import MeshOperations

/// Applies the `messageIds` keys of a local mesh, once its links are up. Doing it again changes nothing.
struct MeshMessageIDs {
  let topology: Topology
  let identity: AdminIdentity
  let group: any EventLoopGroup

  func apply(progress: (String) async -> Void) async throws {
    let members: [RegionEndpoint] = topology.members.map { $0.endpoint(as: identity) }
    for namespace in topology.namespaces {
      guard let setup = namespace.messageIDSetup() else { continue }
      let own: [RegionEndpoint] = members.filter { namespace.regions.contains($0.name ?? "") }
      let regions: RegionSet = RegionSet(own, group: group, configured: { name in members.first { $0.name == name } })
      do {
        for line in try await setup.applyIfChanged(to: NamespaceName(namespace.name), in: regions) {
          await progress("\(namespace.name): \(line)")
        }
      } catch {
        throw MeshError("failed to apply `messageIds` of namespace \(namespace.name): \(error)")
      }
    }
  }
}
