import Broker
import Catalog
import EventLoops
import PulsarClient
import TopicLog
import Topics

/// Moves the consumer of a replicated subscription between regions, and checks rule R11: no region skips a message that was
/// not acknowledged somewhere. Once the mesh is quiet, all copies must agree.
///
/// The applications' unreplicated subscription reveals the position of each message in each region.
final class SubscriptionScenario: Scenario, @unchecked Sendable {
  /// What happens once during the faults.
  private enum Event: String, CaseIterable {
    case gap, subscriberAtLatest, expiry, seekBack, seekForward, skip, unsubscribe
  }

  private static let name: String = "roaming"
  private static let topic: TopicName = MeshShape.Kind.plain.name

  private let mesh: TopicSimulation
  private let event: Event
  /// Where the subscription is created.
  private let primary: RegionLife
  /// Where the event happens.
  private let site: RegionLife
  private var consumer: Machine?
  /// Whether any broker lists a consumer, even a dead one. Such a region does not follow a deletion.
  private var hasConsumers: Bool = true
  private var isEventRunning: Bool = false
  /// The number of messages that were published when the event ended.
  private var publishedBeforeEvent: Int?
  /// Acknowledgements from before the subscription was replicated do not reach a copy that exists already.
  private var publishedBeforeReplication: Int = 0
  /// The same holds in a rebuilt region, where the consumer can create an unreplicated subscription before the copy arrives.
  private var acknowledgedUnreplicated: Set<Int> = []
  /// By message number: what a consumer has acknowledged since the last seek back, and before it.
  private var acknowledged: Set<Int> = []
  private var undone: Set<Int> = []
  /// By region, what it had trimmed when its copy appeared. `lag` reports those messages as `WOULD SKIP`.
  private var trimmedBeforeCopy: [Int: Position] = [:]
  /// Whether consumers leave a message unacknowledged.
  private var isHole: [Int: Bool] = [:]

  init(_ mesh: TopicSimulation) {
    self.mesh = mesh
    let (dice, pair) = (mesh.stage.dice, mesh.stage.dice.pick(2, of: mesh.regions))
    let canSeekBack = mesh.shape.keepsEverything
    event = canSeekBack && dice.percent(40) ? .seekBack : dice.pick(Event.allCases.filter { $0 != .seekBack })
    primary = pair[0]
    site = event == .subscriberAtLatest ? pair[1] : dice.pick(pair)
  }

  private var stage: Stage { mesh.stage }
  private var records: [History.Record] { mesh.history.records }

  func start() throws {
    let isReplicated = event != .subscriberAtLatest
    try primary.operateAndWait("create the subscription") {
      try await $0.subscriptions.createSubscription(
        Self.name, on: Self.topic, at: .earliest, isReplicated: isReplicated)
    }
    if isReplicated { try stage.run(atMost: .seconds(10)) { divergence } }
    stage.after(.zero) { self.move() }
    if event == .gap {
      // One gap comes before the faults, which often keep a skip from finding a backlog.
      stage.after(.milliseconds(1)) { self.makeGap() }
      stage.world.advanceTime(by: .seconds(2))
    }
    for _ in 0..<stage.dice.number(1...3) { stage.after(stage.milliseconds(500...4000)) { self.move() } }
    stage.after(stage.milliseconds(1000...3000)) { self.runEvent() }
  }

  func finish() throws {
    try stage.run(atMost: .seconds(60)) { isEventRunning ? "\(event) in \(site.name)" : nil }
    consumer?.crash()
    // A rebuilt region can take the only knowledge of the subscription, or of its deletion, with it.
    if event == .unsubscribe {
      guard !mesh.history.lives.contains(where: \.isLost) else { return }
      return try stage.run(atMost: .seconds(30)) {
        mesh.regions.first { $0.topic == nil || cursor(in: $0) != nil }.map {
          "\($0.name) keeps a deleted subscription"
        }
      }
    }
    guard !primary.isLost || !site.isLost && event != .subscriberAtLatest else { return }
    try stage.run(atMost: .seconds(30)) { divergence }

    let region = stage.dice.pick(mesh.regions)
    var received: Set<Int> = []
    attach(in: region, .shared) { record, _, _ in received.insert(record.number) }
    try stage.run(atMost: .seconds(30)) {
      records.first { $0.positions[region.number] != nil && !mayPass($0, in: region) && !received.contains($0.number) }
        .map { "R11: a consumer that moved to \(region.name) does not receive \($0)" }
    }
  }

  // MARK: Rules

  func check() {
    hasConsumers =
      !isEventRunning || mesh.regions.contains { $0.topic?.subscriptions[Self.name]?.consumers.isEmpty == false }
    for region in mesh.regions {
      guard let cursor = cursor(in: region) else { continue }
      if trimmedBeforeCopy[region.number] == nil { trimmedBeforeCopy[region.number] = region.topic?.log.trimmedThrough }
      for record in records where !mayPass(record, in: region) && hasPassed(cursor, record, in: region) == true {
        let reason = undone.contains(record.number) ? "after a seek back" : "which no consumer has acknowledged"
        stage.fail("R11: \(region.name) skips \(record), \(reason) (\(event) in \(site.name))")
      }
    }
  }

  private func mayPass(_ record: History.Record, in region: RegionLife) -> Bool {
    if acknowledged.contains(record.number) || isDropped(record, in: region) { return true }
    if region !== site, undone.contains(record.number) { return true }
    return (event == .skip || event == .seekForward) && precedesEvent(record) && record.regions.contains(site.name)
  }

  /// Whether the region may pass the message without an acknowledgement. Other regions must not follow it.
  private func isDropped(_ record: History.Record, in region: RegionLife) -> Bool {
    guard event == .subscriberAtLatest else { return precedesEvent(record) && event == .expiry && region === site }
    guard region !== primary else { return false }
    guard !precedesEvent(record) else { return true }
    guard let id = record.positions[region.number], let trimmed = trimmedBeforeCopy[region.number] else { return false }
    return Position(ledgerID: id.ledgerID, entryID: id.entryID) <= trimmed
  }

  private func precedesEvent(_ record: History.Record) -> Bool {
    isEventRunning || record.number < publishedBeforeEvent ?? 0
  }

  /// The first difference between the copies; nil if they agree.
  private var divergence: String? {
    var copies: [(region: RegionLife, cursor: TopicCursor)] = []
    for region in mesh.regions {
      guard let cursor = cursor(in: region) else { return "\(region.name) has no copy of the subscription" }
      copies.append((region, cursor))
    }
    for record in records[publishedBeforeReplication...] where !acknowledgedUnreplicated.contains(record.number) {
      // A seek says nothing about a message that its region never had, so some regions may repeat it.
      if event == .seekBack || event == .seekForward, precedesEvent(record), !record.regions.contains(site.name) {
        continue
      }
      guard let behind = copies.first(where: { hasPassed($1, record, in: $0) == false }),
        let ahead = copies.first(where: { hasPassed($1, record, in: $0) == true && !isDropped(record, in: $0) })
      else { continue }
      return "\(record) is acknowledged in \(ahead.region.name), but not in \(behind.region.name) "
        + "(\(event) in \(site.name))"
    }
    return nil
  }

  private func cursor(in region: RegionLife) -> TopicCursor? { region.topic?.log.cursors[Self.name] }

  /// Nil if the region is not known to have the message.
  private func hasPassed(_ cursor: TopicCursor, _ record: History.Record, in region: RegionLife) -> Bool? {
    guard let id = record.positions[region.number] else { return nil }
    let position = Position(ledgerID: id.ledgerID, entryID: id.entryID)
    if cursor.isAcknowledged(position) { return true }
    return cursor.remainingBatchBits(position).map { ($0.first ?? 0) >> max(0, id.batchIndex) & 1 == 0 } ?? false
  }

  // MARK: The consumer

  private func move(to chosen: RegionLife? = nil) {
    let hasEnded = publishedBeforeEvent != nil
    guard !isEventRunning, !(event == .unsubscribe && hasEnded) else { return }
    let region = chosen ?? (event == .subscriberAtLatest && !hasEnded ? primary : stage.dice.pick(mesh.regions))
    // In a third region, the consumer would create an unreplicated subscription before the copy arrives.
    guard event != .subscriberAtLatest || region === primary || region === site else { return }
    guard !region.isLost else { return }
    let type: SubscriptionType = stage.dice.pick([.exclusive, .failover, .shared, .keyShared])
    // After a seek, a cumulative acknowledgement also covers messages that the consumer has not received again.
    let isCumulative = type == .exclusive && event != .seekBack && stage.dice.percent(70)
    let holes = stage.dice.pick([0, 20, 50])
    stage.tally.note("consumer moves")
    attach(in: region, type) { [self] record, message, consumer in
      if isHole[record.number] == nil { isHole[record.number] = stage.dice.percent(holes) }
      guard isCumulative || isHole[record.number] == false else { return }
      stage.note("CONSUMER acknowledges \(record) in \(region.name)\(isCumulative ? " cumulatively" : "")")
      stage.tally.note("replicated acknowledgements")
      if region.topic?.subscriptions[Self.name]?.isReplicated == false,
        mesh.history.lives.contains(where: { $0.isLost && $0.name == region.name })
      {
        acknowledgedUnreplicated.insert(record.number)
      }
      acknowledged.insert(record.number)
      if isCumulative { consumer.acknowledgeCumulative(message) } else { consumer.acknowledge(message) }
    }
  }

  /// Replaces the consumer's process.
  private func attach(
    in region: RegionLife, _ type: SubscriptionType,
    _ receive: @escaping (History.Record, ReceivedMessage, Consumer) -> Void
  ) {
    consumer?.crash()
    stage.note("CONSUMER moves to \(region.name) (\(type))")
    let (machine, receive) = (Machine("\(region.name)-consumer", in: region.name, region.internet), OneThread(receive))
    consumer = machine
    region.guests.append(machine)
    Application.connect(machine, to: region) { client in
      var configuration = ConsumerConfiguration()
      (configuration.subscriptionType, configuration.initialPosition) = (type, .earliest)
      let consumer = try await client.consumer(
        topic: MeshShape.Kind.plain.topic, subscription: Self.name, configuration: configuration)
      for try await message in consumer.messages {
        guard let record = region.history.delivered(message, of: .plain, in: region) else { return }
        receive.value(record, message, consumer)
      }
    }
  }

  // MARK: The event

  private func runEvent() {
    stage.tally.note("subscription \(event)")
    guard event != .gap else { return makeGap() }
    consumer?.crash()
    isEventRunning = true
    if event == .subscriberAtLatest {
      stage.after(stage.milliseconds(0...500)) { [self] in
        primary.operate("replicate the subscription") {
          guard let topic = $0.topics.loadedTopic(Self.topic) else {
            throw BrokerError.notReady("the topic is not loaded")
          }
          try await topic.subscriptionSync.setReplicated(true, subscription: Self.name)
        } then: {
          self.publishedBeforeReplication = self.records.count
        }
      }
    }
    site.operate(event.rawValue) { [self] in
      try await callEvent(at: $0)
    } then: { [self] in
      stage.note("OPERATOR has finished \(event)")
      (isEventRunning, publishedBeforeEvent) = (false, records.count)
      if event == .seekBack {
        (undone, acknowledged) = (acknowledged, [])
        for number in undone.sorted() { isHole[number] = stage.dice.percent(70) }
      }
      move(to: stage.dice.percent(60) ? site : nil)
    }
  }

  private func callEvent(at broker: Broker) async throws {
    let (name, topic) = (Self.name, Self.topic)
    do {
      switch event {
      case .gap: break
      case .subscriberAtLatest:
        try await broker.subscriptions.createSubscription(name, on: topic, at: .latest, isReplicated: true)
      case .expiry:
        try await broker.subscriptions.expireMessages(through: .latest, isExcluded: false, of: name, on: topic)
      case .seekBack: try await broker.subscriptions.resetCursor(name, on: topic, to: .earliest)
      case .seekForward: try await broker.subscriptions.resetCursor(name, on: topic, to: .latest)
      case .skip: try await broker.subscriptions.skipAll(of: name, on: topic)
      case .unsubscribe:
        guard !hasConsumers else { throw BrokerError.notReady("a consumer is connected") }
        try await broker.subscriptions.deleteSubscription(name, on: topic, force: true)
      }
    } catch let error as BrokerError {
      let isDoneAlready = error.kind == (event == .unsubscribe ? .subscriptionNotFound : .conflict)
      guard isDoneAlready else { throw error }
    }
  }

  /// The consumer acknowledges the messages on both sides of a gap.
  private func makeGap() {
    let origin = stage.dice.pick(mesh.regions.filter { $0.name != site.name })
    move(to: site)
    mesh.disconnect(origin, from: site.name, for: .milliseconds(600))
    if let record = origin.application?.publish(.plain) { isHole[record.number] = true }
    stage.after(.milliseconds(100)) { [self] in
      origin.skipReplication(to: site.name) { [self] in
        if let record = origin.application?.publish(.plain) { isHole[record.number] = false }
      }
    }
  }
}
