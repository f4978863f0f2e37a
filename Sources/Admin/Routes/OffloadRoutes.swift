import Broker
import Catalog
import TopicLog

/// `…/{topic}/offload`: moves ledgers to tiered storage on request.
struct OffloadRoutes {
  /// Pulsar's `OffloadProcessStatus`.
  private struct Status: Encodable {
    var status: String = "NOT_RUN"
    var lastError: String = ""
    var firstUnoffloadedMessage: MessageIDBody
  }

  let services: AdminServices
  let domain: TopicDomain

  func register(_ routes: inout RouteBuilder) {
    let path: String = "\(AdminRoutes.base)/\(domain.rawValue)/:tenant/:namespace/:topic/offload"
    routes.get(path, needs: .administer) { request in try .json(await status(of: request.topic(domain))) }
    routes.put(path, needs: .administer) { request in
      let topic: TopicName = try request.topic(domain)
      guard try await canOffload(topic), let broker = services.sources.member else {
        throw AdminFailure(405, "Only a persistent topic or a single partition can be offloaded")
      }
      let end: MessageIDBody = try request.json(MessageIDBody.self, "message ID")
      let policy: OffloadPolicy = try await services.offloadPolicy(in: topic.namespace, topic: topic)
      if let problem = try await services.sources.offload?.problem(with: policy, in: topic.namespace) {
        throw PolicyError(.preconditionFailed, "Topic \(topic) cannot be offloaded: \(problem)")
      }
      let position: Position? = try await SharedIDReports(broker).position(of: end.position, in: topic)
      try await broker.operations.startOffload(of: topic, before: position ?? end.position)
      return .noContent
    }
  }

  private func canOffload(_ topic: TopicName) async throws -> Bool {
    guard domain == .persistent else { return false }
    return try await services.parts(of: topic) == [topic]
  }

  private func status(of topic: TopicName) async throws -> Status {
    var answer: Status = Status(firstUnoffloadedMessage: MessageIDBody(.earliest, of: topic))
    guard try await canOffload(topic), let broker = services.sources.member else { return answer }
    let progress: (status: OffloadStatus, firstUnoffloaded: Position) = try await broker.operations.offloadProgress(
      of: topic)
    switch progress.status {
    case .notRun: break
    case .running: answer.status = "RUNNING"
    case .succeeded:
      answer.status = "SUCCESS"
      answer.firstUnoffloadedMessage = MessageIDBody(progress.firstUnoffloaded, of: topic)
    case .failed(let reason): (answer.status, answer.lastError) = ("ERROR", reason)
    }
    let policy: OffloadPolicy = try await services.offloadPolicy(in: topic.namespace, topic: topic)
    if progress.status != .running, policy.isRequested,
      let problem = try await services.sources.offload?.problem(with: policy, in: topic.namespace)
    {
      (answer.status, answer.lastError) = ("ERROR", problem)
    }
    return answer
  }
}
