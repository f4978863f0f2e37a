import EventLoops

/// A Java or Go application and a C++ application that run through a whole story. Methods that throw advance the time.
final class Shop: @unchecked Sendable {
  let clients: [LibraryClient]
  /// It works when the shop publishes, and can reach the same regions.
  let bank: Bank?
  /// They do the same.
  let jobs: StreamJobs?
  private(set) var partitions: Int
  private(set) var consumers: [LibraryConsumer] = []
  private var producers: [LibraryProducer] = []
  private var schema: RecordSchema?
  private var deployments: Int = 0
  private let witness: Witness

  /// The two are configured with different regions.
  init(regions: [String], _ mesh: TopicSimulation, _ witness: Witness, _ bank: Bank?, _ jobs: StreamJobs?) {
    (self.bank, self.jobs) = (bank, jobs)
    let order: [String] = mesh.stage.workload.pick(regions.count, of: regions)
    (self.witness, partitions) = (witness, witness.story.has(.partitions) ? mesh.stage.workload.number(1...2) : 1)
    let first: LibraryClient.Library = mesh.shape.hasProxies ? .go : .java
    clients = [
      LibraryClient("\(first)", first, regions: order, mesh, witness),
      LibraryClient("python", .cPlusPlus, regions: order.reversed(), mesh, witness),
    ]
  }

  private var stage: Stage { witness.stage }

  var isReady: Bool { producers.allSatisfy(\.isCreated) && consumers.allSatisfy(\.isReady) }

  func awaitReady() throws { try stage.run(atMost: .seconds(30)) { isReady ? nil : "an application cannot connect" } }

  func setUnreachable(_ regions: Set<String>) {
    for client in clients + (bank?.clients ?? []) { client.unreachable = regions }
    jobs?.client.unreachable = regions
  }

  @discardableResult
  func subscribe(_ name: String, _ kind: LibraryConsumer.Kind, readsCompacted: Bool = false) -> LibraryConsumer {
    let consumer: LibraryConsumer = LibraryConsumer(
      name, kind, readsCompacted: readsCompacted, partitions: partitions, stage.workload.pick(clients))
    consumers.append(consumer)
    return consumer
  }

  /// Restarts the producers. Those with a name keep it.
  func deploy(_ next: RecordSchema? = nil) {
    for producer in producers { producer.close() }
    (schema, producers, deployments) = (next ?? schema, [], deployments + 1)
    for partition in 0..<partitions { addProducers(to: partition) }
  }

  /// Java's and Go's producers change their schema without a restart.
  func switchSchema(to next: RecordSchema) {
    for producer in producers where producer.client.library != .cPlusPlus { producer.schema = next }
  }

  /// The active region has one more partition. Each client must learn that at its configured region.
  func discoverPartition() throws {
    partitions += 1
    let answers: NIOLockedValueBox<[Int]> = NIOLockedValueBox([])
    for client in clients {
      client.persist {
        let count: Int = try await client.partitions()
        answers.withLockedValue { $0.append(count) }
      }
    }
    try stage.run(atMost: .seconds(30)) {
      answers.withLockedValue(\.count) < clients.count ? "no partition count" : nil
    }
    if let stale = answers.withLockedValue({ $0 }).first(where: { $0 != partitions }) {
      witness.report("R14, partitions", "a client is told of \(stale) partitions instead of \(partitions)")
    }
    for consumer in consumers { consumer.grow(to: partitions) }
    addProducers(to: partitions - 1)
    try awaitReady()
  }

  /// Publishes entries at random moments, without waiting.
  func publish(_ count: Int, withinMs: Int = 100) {
    for producer in (0..<count).map({ _ in stage.workload.pick(producers) }) {
      let size: Int = witness.story.has(.batches) ? stage.workload.pick([1, 1, 2, 3]) : 1
      producer.client.execute(after: stage.workload.milliseconds(0...withinMs)) { producer.publish(count: size) }
    }
    if let jobs, count > 1 || stage.workload.percent(30) { for _ in 0..<count { jobs.work(withinMs: withinMs) } }
    // Single messages are published often, and transactions cost much more.
    if let bank, count > 1 || stage.workload.percent(20) { bank.work(withinMs: withinMs) }
  }

  func withEachProducer(_ body: @escaping (LibraryProducer) -> Void) {
    for producer in producers { producer.client.execute { body(producer) } }
    stage.world.run()
  }

  private func addProducers(to partition: Int) {
    let roles: [(name: String?, client: LibraryClient)] = [
      ("till", clients[0]), ("shop", clients[1]), ("billing", stage.workload.pick(clients)), (nil, clients[1]),
    ]
    for role in partition == 0 ? roles : stage.workload.pick(1, of: roles) {
      producers.append(
        LibraryProducer(
          "\(role.client.machine.name)-\(role.name ?? "unnamed")-\(partition).\(deployments)", name: role.name,
          partition: partition, schema: schema, choosesIDs: role.name == "billing", role.client))
    }
  }
}
