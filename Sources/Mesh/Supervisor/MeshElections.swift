import AdminClient
import Catalog
import EventLoops
import Failover
import MeshOperations

/// Applies the `autoFailover` keys of a local mesh. Doing it again changes nothing, and never moves the active region.
struct MeshElections {
  let topology: Topology
  let identity: AdminIdentity
  let group: any EventLoopGroup
  let progress: @Sendable (String) async -> Void

  func disable() async throws { try await apply(enabling: false) }

  func enable() async throws { try await apply(enabling: true) }

  private func apply(enabling: Bool) async throws {
    let verb: String = enabling ? "enable" : "disable"
    let members: [RegionEndpoint] = topology.members.map { $0.endpoint(as: identity) }
    for namespace in topology.namespaces where namespace.autoFailover?.isEnabled == enabling {
      let own: [RegionEndpoint] = members.filter { namespace.regions.contains($0.name ?? "") }
      // The operation waits for an eligible standby, which must not fail the restart of a region during a drill.
      guard let setup = topology.elections(of: namespace), try await !setup.isMet(by: votes(on: namespace, in: own))
      else { continue }
      let regions: RegionSet = RegionSet(own, group: group, configured: { name in members.first { $0.name == name } })
      do {
        try await setup.apply(to: NamespaceName(namespace.name), in: regions) {
          await progress("warning: \(namespace.name): \($0.text)")
        }
      } catch {
        throw MeshError("failed to \(verb) `autoFailover` of namespace \(namespace.name): \(error)")
      }
      await progress("automatic failover of \(namespace.name) is \(verb)d")
    }
  }

  private func votes(on namespace: Topology.Namespace, in regions: [RegionEndpoint]) async throws -> [AutoFailoverState]
  {
    var votes: [AutoFailoverState] = []
    for region in regions {
      let client: AdminClient = try AdminClient(url: region.adminURL, as: identity, timeout: .seconds(30), group: group)
      defer { client.close() }
      let all: [AutoFailoverState] = try await ElectionSetup.patiently {
        try await client.get("/meridian/v1/failover/auto")
      }
      votes += all.filter { $0.namespace == namespace.name }
    }
    return votes
  }
}

extension Topology.Region {
  /// Its admin API in a local mesh, without the emulated WAN.
  func endpoint(as identity: AdminIdentity) -> RegionEndpoint {
    RegionEndpoint(name: name, adminURL: url("http", \.httpPort), identity: identity)
  }
}
