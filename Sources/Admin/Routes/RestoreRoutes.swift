import Access
import Backup
import Broker
import Bytes
import Catalog
import HTTP

/// `/meridian/v1/namespaces/{tenant}/{namespace}/restore`: this region's side of a restore from a backup.
struct RestoreRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let one: String = "/meridian/v1/namespaces/:tenant/:namespace/restore"
    routes.get(one, needs: .operate) { request in
      if try request.flag("outlook") {
        return try await .json(
          site(request).outlook(asksPeers: request.flag("peers")))
      }
      return try await site(request).unfinished().map { try .json($0) } ?? .noContent
    }
    routes.post(one, needs: .operate) { request in
      let start: RestoreStart = try request.json(RestoreStart.self, "restore order")
      if try request.flag("dryRun") {
        try await site(request).check(start)
      } else {
        try await services.requireUpgradedBrokers(to: "restore into", request.namespace)
        try await site(request).begin(start)
      }
      return .noContent
    }
    routes.delete(one, needs: .operate) { request in
      try await site(request).abandon(startedAtMs: number("startedAtMs", request))
      return .noContent
    }
    routes.post("\(one)/open", needs: .operate) { request in
      let delivery: RestoreDelivery = try await site(request).open(
        request.json(RestoreOrder.self, "restore order"), logs: Int(number("logs", request)))
      if try request.flag("progress") { return try .json(delivery) }
      if let obstacle = delivery.obstacle { throw BrokerError.notReady("The topics are being replicated: \(obstacle)") }
      return .noContent
    }
    routes.streaming("POST", "\(one)/topics", needs: .operate) { request in
      let topic: RestoredTopic = try await PolicyJSON.decode(
        RestoredTopic.self, from: Array(buffer: body(of: request)), what: "topic")
      try await site(request).create(topic, startedAtMs: number("startedAtMs", request))
      return .noContent
    }
    routes.streaming("POST", "\(one)/topics/:topic/entries", needs: .operate) { request in
      try await atOwner(request) { try await $0.append($1, after: number("after", request)) }
    }
    routes.streaming("POST", "\(one)/topics/:topic/steps", needs: .operate) { request in
      try await atOwner(request) {
        try await $0.perform(PolicyJSON.decode(RestoreStep.self, from: Array(buffer: $1), what: "restore step"))
      }
    }
  }

  private func site(_ request: AdminRequest) throws -> RestoreSite {
    guard let broker: Broker = services.sources.member else {
      throw AdminFailure(503, "This process of region \(services.localCluster) is not running a broker")
    }
    return try RestoreSite(request.namespace, in: broker)
  }

  private func atOwner(_ request: AdminRequest, _ work: (LogImport, ByteBuffer) async throws -> RestoreAnswer)
    async throws -> AdminResponse
  {
    // A redirect that left the body unread would close the connection.
    let bytes: ByteBuffer = try await body(of: request)
    if let elsewhere: AdminResponse = try await services.redirectToOwner(request, .persistent) { return elsewhere }
    let log: LogImport = try await site(request).log(
      request.topic(.persistent), startedAtMs: number("startedAtMs", request))
    return try .json(await work(log, bytes))
  }

  private func body(of request: AdminRequest) async throws -> ByteBuffer {
    do {
      return try await request.bodyStream?.collect(upTo: site(request).maximumRequestBytes) ?? ByteBuffer()
    } catch let error as HTTPError {
      throw AdminFailure(error.status, error.reason)
    }
  }

  private func number(_ name: String, _ request: AdminRequest) throws -> Int64 {
    guard let number: Int = try request.queryNumber(name) else {
      throw PolicyError(.badRequest, "Missing query parameter \(name)")
    }
    return Int64(number)
  }
}
