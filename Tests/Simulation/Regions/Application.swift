import Bytes
import EventLoops
import PulsarClient

/// Producers and consumers of one region, with the real client.
final class Application: @unchecked Sendable {
  static let subscription = "all"

  let machine: Machine
  private let region: RegionLife
  private var producers: [MeshShape.Kind: Producer] = [:]

  init(_ region: RegionLife) {
    self.region = region
    machine = Machine("\(region.name)-application", in: region.name, region.internet)
    guard region.history.hasApplications else { return }
    Self.connect(machine, to: region) { [self] client in
      for kind in region.shape.topics {
        machine.persist { try await self.openProducer(kind, client) }
        let type: SubscriptionType =
          region.shape.scenario == nil ? stage.workload.pick([.exclusive, .failover, .shared, .keyShared]) : .exclusive
        for _ in 0..<(type == .exclusive ? 1 : 2) { machine.persist { try await self.consume(kind, type, client) } }
      }
    }
  }

  /// Creates a client of the region on `machine`, and repeats `body` until it succeeds.
  static func connect(
    _ machine: Machine, to region: RegionLife, _ body: @escaping @Sendable (PulsarClient) async throws -> Void
  ) {
    machine.persist {
      var configuration = ClientConfiguration()
      configuration.operationTimeout = .seconds(3)
      configuration.connectionTimeout = .seconds(1)
      configuration.keepAliveInterval = .seconds(2)
      configuration.backoff = BackoffPolicy(initial: .milliseconds(200), maximum: .seconds(1))
      let client = try PulsarClient(
        serviceURL: "pulsar://\(region.shape.hosts(of: region.name, port: 6650))", configuration: configuration,
        group: machine.process,
        logger: region.stage.logger(machine.name))
      machine.persist { try await body(client) }
    }
  }

  private var stage: Stage { region.stage }

  /// Whether it can publish to every topic.
  var isReady: Bool { !region.history.hasApplications || producers.count == region.shape.topics.count }

  /// Publishes one message, to the regions in `only` and their relays, or to all.
  @discardableResult
  func publish(_ kind: MeshShape.Kind, only: [String]? = nil) -> History.Record? {
    publish(kind, exactly: only.map { region.shape.withRelays($0, from: region.name) }, padding: 0)
  }

  func publish(_ kind: MeshShape.Kind, exactly only: [String]?, padding: Int) -> History.Record? {
    guard let producer = producers[kind], !machine.isDead else { return nil }
    let record = region.history.add(kind, from: region, by: machine, only: only)
    var message = Message(History.payload(record.number), key: "key-\(record.number % 3)")
    // Random bytes keep their size on a compressed link.
    let dice = Dice(UInt64(record.number))
    message.payload.writeBytes((0..<padding).map { _ in UInt8(dice.next() >> 56) })
    message.replicateTo = only
    let isTaken = producer.enqueue(message) { [self] result in
      switch result {
      case .success(let id): region.history.acknowledged(record, at: id)
      case .failure(let error): region.history.rejected(record, error)
      }
    }
    if !isTaken { stage.fail("A producer has no room for \(record)") }
    return record
  }

  private func openProducer(_ kind: MeshShape.Kind, _ client: PulsarClient) async throws {
    var configuration = ProducerConfiguration()
    configuration.sendTimeout = nil
    configuration.batchingEnabled = stage.workload.percent(50)
    producers[kind] = try await client.producer(topic: kind.topic, configuration: configuration)
  }

  private func consume(_ kind: MeshShape.Kind, _ type: SubscriptionType, _ client: PulsarClient) async throws {
    var configuration = ConsumerConfiguration()
    configuration.subscriptionType = type
    configuration.initialPosition = .earliest
    configuration.receiverQueueSize = stage.workload.pick([2, 1000])
    configuration.negativeAcknowledgementDelay = stage.workload.milliseconds(100...1500)
    let isCumulative = type == .exclusive && stage.workload.percent(50)
    let consumer = try await client.consumer(
      topic: kind.topic, subscription: Self.subscription, configuration: configuration)
    for try await message in consumer.messages {
      guard let record = region.history.delivered(message, of: kind, in: region) else { return }
      // Holes in the cursor: what is put back has to come again.
      if type == .shared, record.putBack.insert(region.number).inserted, stage.workload.percent(30) {
        consumer.negativeAcknowledge(message)
        continue
      }
      record.consumed.insert(region.number)
      if isCumulative { consumer.acknowledgeCumulative(message) } else { consumer.acknowledge(message) }
    }
  }
}
