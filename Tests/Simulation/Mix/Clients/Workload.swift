import Catalog
import EventLoops

/// The applications of a ``Mix``. They know all regions, and survive the loss of any. Confined to its client's loop.
final class Workload: @unchecked Sendable {
  let client: LibraryClient
  /// The partitions that were used, in that order.
  private(set) var topics: [TopicName] = []
  /// The topics whose applications an operator has stopped.
  var stopped: Set<TopicName> = []
  private let sites: Deployment
  private let judge: Judge
  private var readers: [TopicName: TopicReader] = [:]
  private var subscribed: Set<TopicName> = []
  private var queues: [TopicName: [[Promise]]] = [:]
  private var senders: [TopicName: TopicSender] = [:]
  /// One element for each partition of each running reader or transaction.
  private var busy: [TopicName] = []

  init(_ sites: Deployment, _ judge: Judge, _ witness: Witness) {
    (self.sites, self.judge) = (sites, judge)
    client = LibraryClient("shop", .java, regions: sites.members, sites.mesh, witness)
  }

  private var dice: Dice { sites.stage.workload }
  private var mix: Mix { sites.mix }

  /// Nil if no application is waiting.
  var unfinished: String? {
    topics.lazy.compactMap { [self] topic in
      queues[topic]?.first.map {
        "\($0[0]) gets no receipt; last error: \(senders[topic]?.lastError ?? "no subscription")"
      }
    }.first ?? busy.first.map { "a reader or transaction on \($0.localName) does not end" }
  }

  func isIdle(_ topic: TopicName) -> Bool {
    mix.partitions(of: topic).allSatisfy { queues[$0, default: []].isEmpty && !busy.contains($0) }
  }

  func avoid(_ region: String) { client.unreachable.insert(region) }

  func reader(of topic: TopicName) -> TopicReader {
    if let reader = readers[topic] { return reader }
    let reader = TopicReader(topic, client, judge, sites)
    readers[topic] = reader
    topics.append(topic)
    return reader
  }

  /// Those of the partitions that are in use.
  func existingReaders(of topic: TopicName) -> [TopicReader] { mix.partitions(of: topic).compactMap { readers[$0] } }

  func restartReaders(of topic: TopicName) { for reader in existingReaders(of: topic) { reader.restart() } }

  func run(_ work: Action.Work, on topic: TopicName, for time: TimeAmount) async throws {
    var used: [TopicName] = [dice.pick(mix.partitions(of: topic))]
    if work == .commit || work == .abort {
      used.append(dice.pick(mix.partitions(of: Mix.topics[topic == Mix.topics[0] ? 1 : 0])))
      if mix.has(.secondNamespace), dice.percent(50) { used.append(Mix.foreignTopic) }
    }
    guard !used.map(\.partitionedTopic).contains(where: stopped.contains) else {
      throw Violation("the application is stopped")
    }
    busy += used
    defer { for partition in used { busy.remove(at: busy.firstIndex(of: partition)!) } }
    switch work {
    case .publish:
      publish(to: topic, entries: dice.number(2...6))
      try await sites.wait(.seconds(5)) { mix.partitions(of: topic).allSatisfy { queues[$0, default: []].isEmpty } }
    case .consume: try await reader(of: used[0]).consume(count: dice.pick([1, 3, .max]))
    case .resume: try await reader(of: used[0]).resume(count: dice.pick([1, 3, .max]))
    case .commit, .abort:
      for partition in used { try await subscribe(to: partition) }
      try await TransactionClient(client: client, judge: judge).run(on: used, holding: time, commits: work == .commit)
    }
  }

  @discardableResult
  func publish(to topic: TopicName, entries: Int = 2) -> [Promise] {
    guard !stopped.contains(topic) else { return [] }
    let partition: TopicName = dice.pick(mix.partitions(of: topic))
    let waiting: [[Promise]] = queues[partition, default: []]
    let hasSchema: Bool = mix.has(.schemas) && topic == Mix.topics[0]
    let schema: RecordSchema? = waiting.first?[0].schema ?? (hasSchema ? .init(field: judge.messages.count / 10) : nil)
    let added: [[Promise]] = (0..<entries).map { _ in
      (0..<(mix.has(.batches) ? dice.number(1...3) : 1)).map { _ in judge.add(to: partition, schema: schema) }
    }
    queues[partition] = waiting + added
    if waiting.isEmpty { client.machine.persist { try await self.drain(partition, schema: schema) } }
    return added.flatMap { $0 }
  }

  /// Without a subscription, a namespace without retention would keep nothing.
  func subscribe(to partition: TopicName) async throws {
    guard !subscribed.contains(partition) else { return }
    try await reader(of: partition).consume(count: 0)
    subscribed.insert(partition)
  }

  private func drain(_ partition: TopicName, schema: RecordSchema?) async throws {
    try await subscribe(to: partition)
    let sender = TopicSender("shop", of: partition, schema: schema, client, judge)
    senders[partition] = sender
    while let entry = queues[partition]?.first {
      if await !sender.send(entry) { sites.stage.tally.note("sends refused") }
      queues[partition]?.removeFirst()
    }
    sender.close()
  }
}
