import Catalog
import GeoReplication
import JSONCoding
import MeshHealth
import Ownership

/// What the admin API needs to inspect the links of all brokers of the region.
package struct LinkSources: Sendable {
  /// Sends a request to another broker, and returns the body of its answer.
  package typealias Forward =
    @Sendable (BrokerSession, _ method: String, _ path: String, _ query: [String: String], Duration) async throws ->
    [UInt8]

  let replication: ReplicationService
  let forward: Forward

  package init(_ replication: ReplicationService, forward: @escaping Forward) {
    (self.replication, self.forward) = (replication, forward)
  }
}

/// The routes of `meridian links` and `meridian replication cost`.
struct LinkRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let base: String = "/meridian/v1/links"
    routes.get("\(base)/details", needs: .observe) { request in
      try await gather(request, "GET", "\(base)/details") { await $0.linkDetails() }
    }
    routes.get("\(base)/traffic", needs: .observe) { request in
      try await gather(request, "GET", "\(base)/traffic") { $0.traffic }
    }
    routes.post("\(base)/test", needs: .operate) { request in
      guard let remote = request.query["to"], NamespaceName.isValidPart(remote), remote != services.localCluster else {
        throw AdminFailure(400, "Invalid query parameter \"to\": expected the name of another region")
      }
      let namespace: NamespaceName? = try request.query["namespace"].map { try NamespaceName($0) }
      var query: [String: String] = ["to": remote]
      query["namespace"] = namespace?.description
      return try await gather(request, "POST", "\(base)/test", query: query, timeout: .seconds(30)) {
        await $0.testLink(to: remote, namespace: namespace)
      }
    }
  }

  /// Answers for this broker and, unless the request has `local=true`, for all others.
  private func gather<Item: Codable & Sendable>(
    _ request: AdminRequest, _ method: String, _ path: String, query: [String: String] = [:],
    timeout: Duration = .seconds(2), own: @escaping @Sendable (ReplicationService) async -> [Item]
  ) async throws -> AdminResponse {
    typealias Answer = BrokerReports<Item>.Answer
    guard let sources = services.sources.linkInspection else {
      throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
    }
    let others: [BrokerSession] = try request.flag("local") ? [] : services.ownership?.others ?? []
    let forwarded: [String: String] = query.merging(["local": "true"]) { $1 }
    let answers: [Answer] = await withTaskGroup(of: Answer.self) { group in
      for other in others {
        group.addTask {
          do {
            let body: [UInt8] = try await sources.forward(other, method, path, forwarded, timeout)
            let report: BrokerReports<Item> = try PolicyJSON.decode(
              BrokerReports<Item>.self, from: body, what: "link report")
            return Answer(broker: other.broker, items: report.brokers.first?.items)
          } catch {
            return Answer(broker: other.broker, items: nil, problem: "\(error)")
          }
        }
      }
      let items: [Item] = await own(sources.replication)
      var all: [Answer] = [Answer(broker: services.brokerID(), items: items)]
      for await answer in group { all.append(answer) }
      return all
    }
    return try .json(BrokerReports(region: services.localCluster, brokers: answers.sorted { $0.broker < $1.broker }))
  }
}
