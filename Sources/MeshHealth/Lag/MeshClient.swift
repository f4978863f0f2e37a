import AdminClient
import Catalog
import EventLoops
import Statistics

/// Talks to the regions of a mesh, each with its own identity. Connections stay open between requests.
package final class MeshClient: Sendable {
  package let regions: [RegionEndpoint]
  package let timeout: Duration
  private let clients: NIOLockedValueBox<[Int: AdminClient]> = NIOLockedValueBox([:])

  package init(_ regions: [RegionEndpoint], timeout: Duration) { (self.regions, self.timeout) = (regions, timeout) }

  package func collector(memory: LagCollector.Memory = .init()) -> LagCollector {
    LagCollector(
      targets: regions.map { .init(name: $0.name, adminURL: $0.adminURL) }, timeout: timeout, memory: memory
    ) { try await self.reports(of: $0) }
  }

  /// The client for `regions[index]`. Throws if the URL or the certificates are invalid.
  package func client(_ index: Int) throws -> AdminClient {
    if let client = clients.withLockedValue({ $0[index] }) { return client }
    let client = try AdminClient(url: regions[index].adminURL, as: regions[index].identity, timeout: timeout)
    clients.withLockedValue { $0[index] = client }
    return client
  }

  /// Whether a region has a namespace; also true if the region does not say.
  package func hasNamespace(_ namespace: NamespaceName, at index: Int) async -> Bool {
    do {
      _ = try await client(index).send(
        "GET", AdminClient.path("/admin/v2/namespaces", namespace.tenant, namespace.localName))
      return true
    } catch {
      return ![404, 412].contains((error as? AdminClientError)?.status)
    }
  }

  package func close() {
    for client in clients.withLockedValue({ Array($0.values) }) { client.close() }
  }

  private func reports(of index: Int) async throws -> MeshReports {
    let client = try client(index)
    do throws(AdminClientError) {
      return try await client.get("/meridian/v1/mesh/reports")
    } catch {
      // Meridian 0.1 reports only its own links.
      guard error.status == 404 else { throw error }
      return MeshReports(try await client.get("/meridian/v1/lag", as: LagReport.self))
    }
  }
}
