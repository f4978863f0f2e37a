import Broker
import Catalog
import EventLoops
import PulsarClient
import Schemas

/// `/topics/{domain}/{tenant}/{namespace}/{topic}`: Pulsar's REST API for publishing.
struct ProduceRoutes {
  private struct Answer: Encodable {
    struct Result: Encodable {
      var messageId: String?
      /// 1 if a retry may succeed, 2 if it will not.
      var errorCode: Int = 0
      var errorMsg: String?
      var schemaVersion: Int64 = 0
    }

    var messagePublishResults: [Result]
    var schemaVersion: Int64 = -1
  }

  var services: AdminServices
  var domain: TopicDomain

  func register(_ routes: inout RouteBuilder) {
    let one: String = "/topics/\(domain.rawValue)/:tenant/:namespace/:topic"
    routes.post(one, needs: .produce) { try await produce($0, partition: nil) }
    routes.post("\(one)/partitions/:partition", needs: .produce) {
      try await produce($0, partition: Int($0.number("partition")))
    }
  }

  private func produce(_ request: AdminRequest, partition: Int?) async throws -> AdminResponse {
    guard let broker = services.sources.member else { throw AdminFailure(503, "This process has no broker") }
    let topic: TopicName = try request.topic(domain)
    if let refusal = topic.publishRefusal { throw refusal }
    let body: ProduceBody = try request.json(ProduceBody.self, "messages")
    let schema: SchemaDefinition =
      if let version = body.schemaVersion, version != -1 {
        try await storedSchema(of: topic, version: version)
      } else {
        try body.declaredSchema()
      }
    // Before the topic may be created: a request with one bad message changes nothing.
    let batch: PublishBatch = try body.batch(with: schema, from: request.principal.address, nowMs: WallClock.nowMs())
    let count: Int = try await broker.creator.partitions(of: topic, allowAutoCreation: true)
    if let partition, !(0..<count).contains(partition) {
      throw BrokerError(.topicNotFound, "Partition \(partition) not found: \(topic) has \(count) partitions")
    }
    var chance: Chance = Chance()
    let keyless: Int = Int(chance.next() >> 1)
    let groups: [TopicName: [Int]] = Dictionary(grouping: batch.messages.indices) { index in
      let hash: Int = batch.messages[index].key.map { Int(KeyHashing.javaString.hash($0)) } ?? keyless
      return count == 0 ? topic : topic.partition(partition ?? hash % count)
    }
    return try .json(await publish(batch, groups, through: broker))
  }

  private func storedSchema(of topic: TopicName, version: Int64) async throws -> SchemaDefinition {
    let record: SchemaRecord = try await services.broker.schemas.schema(of: topic.partitionedTopic, version: version)
    guard !record.isDeleted else { throw BrokerError(.schemaNotFound, "Schema version \(version) was deleted") }
    return record.schema
  }

  /// Throws if every partition refused. Otherwise each message has its own result.
  private func publish(_ batch: PublishBatch, _ groups: [TopicName: [Int]], through broker: Broker) async throws
    -> Answer
  {
    var answer: Answer = Answer(messagePublishResults: batch.messages.map { _ in Answer.Result() })
    var failures: [any Error] = []
    let names: [TopicName] = Array(groups.keys)
    for start in stride(from: 0, to: names.count, by: 32) {
      let wave: ArraySlice<TopicName> = names[start...].prefix(32)
      let tasks: [Task<PublishBatch.Receipt, any Error>] = wave.map { name in
        var part: PublishBatch = batch
        part.messages = groups[name, default: []].map { batch.messages[$0] }
        return Task(on: services.loop) { [part] in try await broker.publisher.publish(part, to: name) }
      }
      for (name, task) in zip(wave, tasks) {
        let indices: [Int] = groups[name, default: []]
        var outcomes: [PublishBatch.Outcome]
        do {
          let receipt: PublishBatch.Receipt = try await task.value
          outcomes = receipt.outcomes
          answer.schemaVersion = receipt.schemaVersion ?? -1
        } catch {
          failures.append(error)
          outcomes = indices.map { _ in .unconfirmed(reason: BrokerError.wrap(error).message) }
        }
        for (index, outcome) in zip(indices, outcomes) {
          answer.messagePublishResults[index] = Self.result(outcome, in: name, schemaVersion: answer.schemaVersion)
        }
      }
    }
    if failures.count == names.count, let failure = failures.first { throw failure }
    return answer
  }

  private static func result(_ outcome: PublishBatch.Outcome, in topic: TopicName, schemaVersion: Int64)
    -> Answer.Result
  {
    switch outcome {
    case .stored(let id):
      Answer.Result(messageId: "\(id.ledgerID):\(id.entryID):\(topic.partition ?? -1)", schemaVersion: schemaVersion)
    case .unconfirmed(let reason): Answer.Result(errorCode: 1, errorMsg: reason)
    case .rejected(let reason): Answer.Result(errorCode: 2, errorMsg: reason)
    }
  }
}
