import AdminClient
import Catalog
import Failover
import MeshHealth

/// What one region reported when a failover command started.
package struct FailoverRegion: RegionAnswer {
  let client: RegionClient
  /// What the region knew about the mesh.
  let reports: MeshReports
  /// Its namespaces that are replicated or have failed over.
  let listed: [FailoverState]

  package var name: String { client.name }
  var incarnation: OriginID { reports.local.origin }
  var adminURLs: [String: [String]] { reports.adminUrls }
  var peers: [String] {
    contacts.map(\.origin.region) + listed.flatMap { $0.peers + ($0.home.takeover?.regions ?? []) }
  }

  /// The last contact with each region that is still joined, sorted by region.
  var contacts: [SourceContact] {
    Dictionary(grouping: reports.local.contacts, by: \.origin.region).filter { reports.adminUrls[$0.key] != nil }
      .sorted { $0.key < $1.key }.compactMap { _, all in all.max { $0.heardAtMs < $1.heardAtMs } }
  }

  init(asking probe: AdminClient, _ connect: (String) throws -> RegionClient) async throws {
    do throws(AdminClientError) {
      listed = try await probe.get(AdminPath.meridian(["failover"]))
      reports = try await probe.get(AdminPath.meridian(["mesh", "reports"]))
    } catch {
      guard error.status == 404 else { throw RegionClient.Purpose.failover.failure(error) }
      throw MeshError("\(probe.url) does not support failover: upgrade its brokers")
    }
    client = try connect(reports.local.region)
  }

  func facts(of namespace: NamespaceName, to target: String) async throws -> FailoverFacts {
    try await client.get(AdminPath.failover(namespace, "facts"), query: ["to": target])
  }
}

extension FailoverState {
  /// The Meridian regions that it replicates to, or that its record mentions.
  var peers: [String] {
    let named: [String?] = [home.region, home.transition?.to]
    return destinations.filter { !pulsarClusters.contains($0) } + named.compactMap { $0 }
  }
}

extension RegionClient: FailoverSite {
  package var refill: (any RefillSite)? { self }

  package func state(of namespace: NamespaceName) async throws -> FailoverState {
    try await get(AdminPath.failover(namespace))
  }

  package func decide(_ decision: FailoverDecision, of namespace: NamespaceName) async throws -> FailoverState {
    try await post(AdminPath.failover(namespace, "decide"), decision)
  }

  package func settle(_ home: NamespaceHome, of namespace: NamespaceName) async throws -> FailoverState {
    try await post(AdminPath.failover(namespace, "settle"), home)
  }

  package func discardHeld(of namespace: NamespaceName) async throws -> FailoverState {
    try await post(AdminPath.failover(namespace, "discard"))
  }

  package func obey(_ order: AutoFailoverOrder, in namespace: NamespaceName) async throws -> AutoFailoverAnswer {
    try await post(AdminPath.failover(namespace, "auto"), order)
  }

  package func sendSchemas(_ request: SchemaPreparation, of namespace: NamespaceName) async throws -> Bool {
    let body: [UInt8] = try PolicyJSON.encode(request)
    let reply: [UInt8]
    do throws(AdminClientError) {
      reply = try await client.send("POST", AdminPath.failover(namespace, "schemas"), body: body).body
    } catch {
      // A release without this route.
      guard error.status == 404 || error.status == 405 else { throw failure(error) }
      return true
    }
    let answer: SchemaPreparation.Answer = try decode(reply)
    return answer.isDone
  }
}

/// A region that did not answer when the command started. It is not asked again, so that it delays no step.
struct AbsentRegion: FailoverSite {
  let error: MeshError
  let refill: (any RefillSite)? = nil

  func state(of namespace: NamespaceName) throws -> FailoverState { throw error }
  func decide(_ decision: FailoverDecision, of namespace: NamespaceName) throws -> FailoverState { throw error }
  func settle(_ home: NamespaceHome, of namespace: NamespaceName) throws -> FailoverState { throw error }
  func discardHeld(of namespace: NamespaceName) throws -> FailoverState { throw error }
}
