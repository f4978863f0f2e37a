import AdminClient
import Catalog
import Failover
import MeshHealth

/// The failover routes of one region that has answered.
package struct FailoverRegion: FailoverSite {
  let endpoint: RegionEndpoint
  /// What the region knew about the mesh when the command started.
  let reports: MeshReports
  /// Its namespaces that are replicated or have failed over, when the command started.
  let listed: [FailoverState]
  private let client: AdminClient

  package var name: String { reports.local.region }
  package var refill: (any RefillSite)? { RefillRegion(name: name, client: client) }

  /// - Parameter timeout: for the first answers only. Later calls load topics and wait for brokers.
  init(_ endpoint: RegionEndpoint, timeout: Duration) async throws {
    let probe = try AdminClient(url: endpoint.adminURL, as: endpoint.identity, timeout: timeout)
    defer { probe.close() }
    do throws(AdminClientError) {
      listed = try await probe.get(AdminPath.meridian(["failover"]))
      reports = try await probe.get(AdminPath.meridian(["mesh", "reports"]))
    } catch {
      guard error.status == 404 else { throw MeshError(Self.describe(error)) }
      throw MeshError("\(endpoint.adminURL) does not support failover: upgrade its brokers")
    }
    self.endpoint = endpoint
    client = try AdminClient(url: endpoint.adminURL, as: endpoint.identity, timeout: max(timeout, .seconds(30)))
  }

  package func state(of namespace: NamespaceName) async throws -> FailoverState { try await get(Self.path(namespace)) }

  package func decide(_ decision: FailoverDecision, of namespace: NamespaceName) async throws -> FailoverState {
    try await post(Self.path(namespace, "decide"), decision)
  }

  package func settle(_ home: NamespaceHome, of namespace: NamespaceName) async throws -> FailoverState {
    try await post(Self.path(namespace, "settle"), home)
  }

  package func discardHeld(of namespace: NamespaceName) async throws -> FailoverState {
    try await call("POST", Self.path(namespace, "discard"), query: [:], body: nil)
  }

  func facts(of namespace: NamespaceName, to target: String) async throws -> FailoverFacts {
    try await get(Self.path(namespace, "facts"), query: ["to": target])
  }

  /// The last contact with each region that is still joined.
  var contacts: [SourceContact] {
    Dictionary(grouping: reports.local.contacts, by: \.origin.region).filter { reports.adminUrls[$0.key] != nil }
      .values.compactMap { all in all.max { $0.heardAtMs < $1.heardAtMs } }
  }

  static func path(_ namespace: NamespaceName, _ rest: String...) -> String {
    AdminPath.meridian(["namespaces", namespace.tenant, namespace.localName, "failover"] + rest)
  }

  func get<Value: Decodable>(_ path: String, query: [String: String] = [:]) async throws -> Value {
    try await call("GET", path, query: query, body: nil)
  }

  func post<Value: Decodable>(_ path: String, _ body: some Encodable) async throws -> Value {
    try await call("POST", path, query: [:], body: try PolicyJSON.encode(body))
  }

  private func call<Value: Decodable>(
    _ method: String, _ path: String, query: [String: String], body: [UInt8]?
  ) async throws -> Value {
    let answer: AdminClient.Response
    do { answer = try await client.send(method, path, query: query, body: body) } catch {
      throw MeshError("\(name): \(Self.describe(error))")
    }
    return try PolicyJSON.decode(Value.self, from: answer.body, what: "answer of region \(name)")
  }

  private static func describe(_ error: AdminClientError) -> String {
    guard error.status == 401 || error.status == 403 else { return "\(error)" }
    return "\(error). Store a superuser credential for each region with `meridian context add`."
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
