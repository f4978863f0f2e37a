import Broker
import Catalog
import EventLoops
import PulsarClient
import Statistics
import TopicLog
import Topics

/// The steps that relay drills and scenarios are made of. Methods that throw advance the time.
final class RelayOperator: @unchecked Sendable {
  typealias Change = @Sendable (inout NamespacePolicies) -> Void

  static let topic: TopicName = MeshShape.Kind.plain.name

  private let mesh: TopicSimulation
  private var cuts: [Internet.Trouble] = []
  private var pendingChanges: Int = 0

  init(_ mesh: TopicSimulation) { self.mesh = mesh }

  private var stage: Stage { mesh.stage }
  private var history: History { mesh.history }

  // MARK: Messages

  /// Waits for the receipt or the error.
  @discardableResult
  func publish(
    in region: RegionLife, only: [String]? = nil, padding: Int = 0,
    prepare: @escaping (History.Record) -> Void = { _ in }
  ) throws -> History.Record {
    try stage.run(atMost: .seconds(30)) { region.application?.isReady == true ? nil : "\(region.name) does not serve" }
    var published: History.Record?
    stage.after(.zero) {
      published = region.application?.publish(.plain, exactly: only, padding: padding)
      published.map(prepare)
    }
    stage.world.run()
    guard let record = published else { throw Violation("\(region.name) has no producer") }
    try stage.run(atMost: .seconds(30)) {
      record.acknowledgedAt != nil || record.isRejected ? nil : "\(record) is not acknowledged"
    }
    return record
  }

  func expect(_ record: History.Record, in region: RegionLife, within limit: TimeAmount = .seconds(20)) throws {
    try stage.run(atMost: limit) {
      record.consumed.contains(region.number) ? nil : "R1: \(record) is not delivered in \(region.name)"
    }
  }

  func settle() throws { try stage.run(atMost: .seconds(30)) { history.missing ?? mesh.unsettled } }

  /// Every region publishes a message, so that all streams and grants exist.
  func warmUp() throws {
    for region in mesh.regions { stage.after(.zero) { region.application?.publish(.plain) } }
    stage.world.run()
    try settle()
  }

  /// By default, long enough for a relay to take over.
  func wait(_ time: TimeAmount = .seconds(4)) throws {
    let end = stage.now + time
    try stage.run(atMost: time + .seconds(1)) { stage.now < end ? "waiting" : nil }
  }

  /// Fills the ledger that has the record. Returns whether the region has then trimmed it.
  @discardableResult
  func trim(_ record: History.Record, in region: RegionLife) throws -> Bool {
    try expect(record, in: region)
    // The deduplication cursor moves only after four entries.
    for _ in 0..<mesh.shape.entriesPerLedger + 4 { try publish(in: region, only: [region.name]) }
    for _ in 0..<16 {
      let trimmed = inspect(region) { $0.log.trimmedThrough } ?? .earliest
      if trimmed >= record.position(in: region) ?? .latest { return true }
      try wait(.milliseconds(500))
    }
    return false
  }

  /// Reads from the region's topic on its loop; nil if the topic is not loaded.
  func inspect<Value>(_ region: RegionLife, _ read: @escaping (Topic) -> Value?) -> Value? {
    guard let topic = region.topic else { return nil }
    var value: Value?
    stage.after(.zero, on: topic.eventLoop) { value = read(topic) }
    stage.world.run()
    return value
  }

  // MARK: Links

  /// Lasts until ``heal()``. A silent cut does not reset the connections.
  func cut(_ region: RegionLife, from others: RegionLife..., isSilent: Bool = false) {
    for other in others {
      stage.note("FAULT the link between \(region.name) and \(other.name) is down")
      if !isSilent { mesh.disconnect(region, from: other.name, for: .zero) }
      cuts += [(region, other), (other, region)].map { mesh.trouble(from: $0.name, to: $1.name, for: .hours(1)) }
    }
    for cut in cuts { cut.isCut = true }
  }

  func heal() {
    stage.note("the links are back")
    for cut in cuts { cut.isCut = false }
    cuts = []
  }

  // MARK: Policies

  /// Starts a change, and repeats it until it succeeds. Regions that become neighbors get an address.
  func begin(
    _ what: String, in region: RegionLife, after delay: TimeAmount = .zero, _ change: @escaping Change,
    then done: @escaping () -> Void = {}
  ) {
    pendingChanges += 1
    stage.after(delay) { [self] in
      region.operate(what) { broker in
        let changed = try await broker.policies.updateNamespace(Self.topic.namespace, change)
        for peer in changed.relay?.links[region.name] ?? []
        where broker.policies.cachedCluster(peer)?.brokerServiceUrlTls == nil {
          _ = try await broker.policies.updateCluster(peer) { $0.brokerServiceUrlTls = region.shape.linkURL(of: peer) }
        }
      } then: { [self] in
        pendingChanges -= 1
        done()
      }
    }
  }

  func finishChanges() throws {
    try stage.run(atMost: .seconds(30)) { pendingChanges > 0 ? "a policy change does not succeed" : nil }
  }

  func change(_ what: String, in regions: [RegionLife], _ change: @escaping Change) throws {
    for region in regions { begin(what, in: region, change) }
    try finishChanges()
  }

  func setRelays(_ topology: RelayTopology?, in regions: [RegionLife]) throws {
    try change(topology == nil ? "disable relays" : "set the relay topology", in: regions) { $0.relay = topology }
  }

  func reload(_ region: RegionLife) throws {
    try region.operateAndWait("unload the topic") { try await $0.operations.unloadTopic(Self.topic) }
  }

  // MARK: Releases

  func downgrade(_ region: RegionLife) throws {
    try setRelays(nil, in: [region])
    region.runsPreviousRelease = true
    for broker in region.brokers { broker.stop() }
  }

  func beginUpgrade(_ region: RegionLife) {
    region.runsPreviousRelease = false
    for broker in region.brokers { broker.crash(for: .milliseconds(100)) }
    begin("enable relays", in: region) { $0.relay = region.shape.relay }
  }

  // MARK: Refills

  /// The target's neighbors are the sources.
  func order(for target: String) -> RefillOrder {
    RefillOrder(id: 1, region: target, sources: mesh.shape.relay?.links[target] ?? [])
  }

  /// Rebuilds the region with a refill order, which the other regions get a little later.
  func beginRefill(rebuilding region: RegionLife, relay: RelayTopology?) {
    let order = order(for: region.name)
    history.adjustPolicies = { ($0.refill, $0.relay) = (order, relay) }
    // The sources cannot know that the messages which they lack had never left the region.
    history.allowsGapRecords = true
    mesh.rebuild(region)
    for other in mesh.regions where other.name != region.name {
      begin("store the refill order", in: other, after: stage.milliseconds(1000...2000)) { $0.refill = order }
    }
  }

  /// Removes the order as soon as the sources report that they are done.
  func finishRefill(of target: String) throws {
    try finishChanges()
    let sources = mesh.regions.filter { order(for: target).sources.contains($0.name) }
    try stage.run(atMost: .seconds(40)) {
      sources.lazy.compactMap { [self] source -> String? in
        guard let rows = inspect(source, { $0.refillOrder == nil ? nil : $0.relayStats }) else {
          return "\(source.name) does not begin the refill"
        }
        return rows.first { $0.to == target && $0.state != .caughtUp }.map { "\(source.name) is refilling: \($0)" }
      }.first
    }
    try change("remove the refill order", in: mesh.regions) { $0.refill = nil }
  }

  /// The rebuilt region has each of its earlier messages that any other region has, before all of its new ones.
  func checkRefill(of old: RegionLife) throws {
    guard let new = mesh.regions.first(where: { $0.name == old.name }) else { return }
    for record in history.records where record.origin === old && !record.consumed.isSubset(of: [old.number]) {
      try expect(record, in: new)
      stage.tally.note("messages refilled")
      for later in history.records where later.origin === new {
        guard later.position(in: new) ?? .latest < record.position(in: new) ?? .earliest else { continue }
        throw Violation("R2: \(record) was refilled after the newer \(later)")
      }
    }
  }
}
