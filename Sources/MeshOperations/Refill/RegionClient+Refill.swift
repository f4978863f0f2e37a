import AdminClient
import Catalog
import Failover

/// The refill routes of one region.
extension RegionClient: RefillSite {
  /// Half of what the admin server accepts.
  private static let requestBytes: Int = 1 << 20

  package func refillState(of namespace: NamespaceName, to target: String) async throws -> RefillState {
    try await call("GET", namespace, query: ["to": target])
  }

  package func store(_ order: RefillOrder, in namespace: NamespaceName) async throws -> RefillState {
    try await call("POST", namespace, body: PolicyJSON.encode(order))
  }

  package func removeOrder(_ id: Int64, in namespace: NamespaceName, restored incarnation: String?) async throws
    -> RefillState
  {
    try await call("DELETE", namespace, query: ["id": "\(id)", "restored": incarnation].compactMapValues { $0 })
  }

  package func refillTopics(in namespace: NamespaceName, after: TopicName?) async throws -> RefillListing {
    try await call("GET", namespace, ["topics"], query: after.map { ["after": $0.description] } ?? [:])
  }

  package func perform(_ steps: [RefillStep], in namespace: NamespaceName) async throws -> [RefillAnswer] {
    let body: [UInt8] = try PolicyJSON.encode(steps)
    if body.count > Self.requestBytes, steps.count > 1 {
      let first: [RefillAnswer] = try await perform(Array(steps[..<(steps.count / 2)]), in: namespace)
      return try await first + perform(Array(steps[(steps.count / 2)...]), in: namespace)
    }
    let answers: [RefillAnswer] = try await call("POST", namespace, ["steps"], body: body)
    guard answers.count == steps.count else { throw MeshError("region \(name) did not answer every refill step") }
    return answers
  }

  private func call<Value: Decodable>(
    _ method: String, _ namespace: NamespaceName, _ rest: [String] = [], query: [String: String] = [:],
    body: [UInt8]? = nil
  ) async throws -> Value {
    let path: String = AdminPath.meridian(["namespaces", namespace.tenant, namespace.localName, "refill"] + rest)
    let answer: AdminClient.Response
    do { answer = try await client.send(method, path, query: query, body: body) } catch {
      guard error.status == 404, error.code != .namespaceNotFound, rest.isEmpty else {
        throw Purpose.setup.failure(error, in: name)
      }
      throw MeshError("region \(name) runs an earlier release or Apache Pulsar, and cannot forward messages")
    }
    return try decode(answer.body)
  }
}
