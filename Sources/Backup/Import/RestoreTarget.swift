import AdminClient
import Broker
import Bytes
import Catalog
import EventLoops

/// The restore routes of one namespace. Every change can be repeated, so it is retried while the region recovers from a fault.
package struct RestoreTarget: Sendable {
  package let namespace: NamespaceName
  private let client: AdminClient
  let retryTime: TimeAmount

  package init(_ client: AdminClient, namespace: NamespaceName, retryTime: TimeAmount = .seconds(120)) {
    (self.client, self.namespace, self.retryTime) = (client, namespace, retryTime)
  }

  private var path: String {
    AdminClient.path("/meridian/v1/namespaces", namespace.tenant, namespace.localName, "restore")
  }

  package func unfinished() async throws -> RestoreOrder? {
    do { return try await client.getOptional(path) } catch {
      guard error.status == 404 else { throw error }
      throw BrokerError(.unsupported, "\(client.url) runs an earlier release or Apache Pulsar, and cannot restore")
    }
  }

  /// Throws what ``begin(_:policies:)`` would refuse, and changes nothing.
  package func check(_ order: RestoreOrder) async throws {
    try await client.post(path, query: ["dryRun": "true"], RestoreStart(order: order, policies: nil))
  }

  /// Closes the target, or confirms that it is closed for the same restore.
  /// - Parameter policies: for the namespace, if the order creates it.
  package func begin(_ order: RestoreOrder, policies: NamespacePolicies?) async throws {
    try await send("POST", path, body: PolicyJSON.encode(RestoreStart(order: order, policies: policies)))
  }

  /// Deletes what an unfinished restore has created. Returns that restore; nil if there is none.
  @discardableResult
  package func abandon() async throws -> RestoreOrder? {
    guard let order: RestoreOrder = try await unfinished() else { return nil }
    try await send("DELETE", path, of: order)
    return order
  }

  /// The order as the region has stored it, which the following calls need.
  func stored(_ order: RestoreOrder) async throws -> RestoreOrder {
    let body: [UInt8] = try await send("GET", path)
    let found: RestoreOrder? = body.isEmpty ? nil : try PolicyJSON.decode(RestoreOrder.self, from: body, what: "order")
    guard let found, found.id == order.id else { throw RestoreSite.notInProgress(in: namespace) }
    return found
  }

  func create(_ topic: RestoredTopic, for order: RestoreOrder) async throws {
    try await send("POST", "\(path)/topics", of: order, body: PolicyJSON.encode(topic))
  }

  /// Returns how many entries the log has.
  func append(_ batch: RestoreBatch, to log: TopicName, after count: Int64, for order: RestoreOrder) async throws
    -> Int64
  {
    let body: [UInt8] = try await send(
      "POST", AdminClient.path(path, "topics", log.localName, "entries"), of: order, query: ["after": "\(count)"],
      body: Array(buffer: batch.bytes))
    return try PolicyJSON.decode(RestoreAnswer.self, from: body, what: "answer").entries ?? 0
  }

  @discardableResult
  func perform(_ step: RestoreStep, on log: TopicName, for order: RestoreOrder) async throws -> RestoreAnswer {
    let body: [UInt8] = try await send(
      "POST", AdminClient.path(path, "topics", log.localName, "steps"), of: order, body: PolicyJSON.encode(step))
    return try PolicyJSON.decode(RestoreAnswer.self, from: body, what: "answer")
  }

  /// An earlier release answers with its order, or with nothing.
  func outlook(asksPeers: Bool) async throws -> RestoreOutlook {
    let body: [UInt8] = try await send("GET", path, query: ["outlook": "true", "peers": "\(asksPeers)"])
    return (try? PolicyJSON.decode(RestoreOutlook.self, from: body, what: "outlook")) ?? RestoreOutlook()
  }

  /// Waits for as long as replication makes progress. Returns whether the region has opened the topics without its quorum.
  func open(_ order: RestoreOrder, logs: Int, onWait: (String) -> Void) async throws -> Bool {
    var (seen, deadline): (Set<String>, NIODeadline) = ([], .distantFuture)
    while true {
      let body: [UInt8] = try await send(
        "POST", "\(path)/open", query: ["logs": "\(logs)", "progress": "true"], body: PolicyJSON.encode(order))
      let delivery: RestoreDelivery =
        body.isEmpty ? RestoreDelivery() : try PolicyJSON.decode(RestoreDelivery.self, from: body, what: "answer")
      guard let obstacle = delivery.obstacle else { return delivery.isAlone }
      if seen.insert(obstacle).inserted { deadline = .now() + retryTime }
      guard .now() < deadline else { throw BrokerError.notReady("The topics have not reached the quorum: \(obstacle)") }
      onWait(obstacle)
      try await pause(for: TimeAmount.milliseconds(500))
    }
  }

  @discardableResult
  private func send(
    _ method: String, _ path: String, of order: RestoreOrder? = nil, query: [String: String] = [:], body: [UInt8]? = nil
  ) async throws -> [UInt8] {
    var query: [String: String] = query
    query["startedAtMs"] = order.map { "\($0.startedAtMs)" }
    let deadline: NIODeadline = .now() + retryTime
    var backoffMs: Int64 = 50
    while true {
      try Task.checkCancellation()
      do { return try await client.send(method, path, query: query, body: body).body } catch {
        guard Self.isTemporary(error), .now() < deadline else { throw error }
      }
      try await pause(for: TimeAmount.milliseconds(backoffMs))
      backoffMs = min(2 * backoffMs, 1000)
    }
  }

  private static func isTemporary(_ error: AdminClientError) -> Bool {
    switch error {
    case .unreachable, .timeout: true
    // Brokers redirect to each other while a bundle moves.
    case .refused(let status, _, _): status >= 500 || status == 429 || status == 307
    case .badURL, .badAnswer, .credentials: false
    }
  }
}
