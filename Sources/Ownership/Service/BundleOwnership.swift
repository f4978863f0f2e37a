import Catalog
import EventLoops
import MetadataStore
import Telemetry

/// One broker's part in a region of many: which topics it serves, and where the others are. Thread-safe.
package final class BundleOwnership: Sendable {
  /// What a broker serves of one namespace. Two that are equal have had no move between them.
  package struct Holding: Equatable, Sendable {
    package let ranges: [HashRange]
    /// Changes when the broker gains a range, and with its session.
    package let lastGain: MetadataVersion?
  }

  /// What has happened since the start.
  package struct Counts: Sendable {
    package var handedOver = 0
    package var shed = 0
    /// Times that a broker had to shed.
    package var shedders = 0
    package var split = 0
  }

  package let watch: RegionWatch
  package let counts = NIOLockedValueBox(Counts())
  package let lastReport = NIOLockedValueBox(LoadReport())
  var settings: BalanceConfiguration { currentSettings.withLockedValue { $0 } }
  private let currentSettings: NIOLockedValueBox<BalanceConfiguration>
  let membership: Membership
  let tables: OwnerTables
  let policies: PolicyStore
  let logger: Logger
  private let loop: any EventLoop
  private let tasks = NIOLockedValueBox<[Task<Void, Never>]>([])

  package init(
    name: String, sessionTimeout: Duration, settings: BalanceConfiguration, policies: PolicyStore,
    on loop: any EventLoop, logger: Logger
  ) {
    let current: NIOLockedValueBox<BalanceConfiguration> = NIOLockedValueBox(settings)
    (currentSettings, self.policies, self.loop, self.logger) = (current, policies, loop, logger)
    watch = RegionWatch(policies.metadata, on: loop, logger: logger)
    membership = Membership(
      name: name, timeout: sessionTimeout, metadata: policies.metadata, watch: watch, logger: logger)
    tables = OwnerTables(
      policies: policies, watch: watch, threshold: { current.withLockedValue { $0.threshold } }, on: loop)
  }

  /// Applies changed dynamic settings.
  package func reconfigure(_ settings: BalanceConfiguration) {
    currentSettings.withLockedValue { $0 = settings }
    watch.changes.signal()
  }

  package var name: String { membership.name }

  /// Nil while this broker is not sure that it owns anything: then it must neither acknowledge nor deliver.
  package var session: BrokerSession.ID? { membership.term?.session.id }

  package var isLeader: Bool { session.map { $0 == watch.map.leader?.id } ?? false }

  /// Every bundle of the region, with the name of its owner.
  package var owners: [(bundle: BundleName, broker: String?)] {
    let map = watch.map
    return policies.allBundles.map { ($0, map.owner(of: $0)?.broker) }
  }

  /// The other brokers of the region.
  package var others: [BrokerSession] { watch.map.brokers.filter { $0.broker != name } }

  @discardableResult
  package func requireSession() throws(BrokerError) -> BrokerSession.ID {
    if let session { return session }
    throw .notReady(
      watch.map.soleBroker.map {
        "Broker \(name) is waiting for \($0) to stop, because that broker's version supports only one broker per region"
      }
        ?? "Broker \(name) has no session with the metadata store; it resumes serving when the store is reachable")
  }

  /// Runs a call to another broker, which fails with `notReady` when that broker's session ends.
  package func call<Value: Sendable>(
    _ other: BrokerSession, _ work: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    do {
      return try await watch.during(other.id, work)
    } catch let error as SessionEnded {
      throw BrokerError.notReady("Request to broker \(other.broker) failed. \(error).")
    }
  }

  // MARK: Life

  /// Joins the region. If an earlier process of this name has died, that takes the rest of its session.
  /// - Parameter measure: tells what the process uses of its machine.
  package func join(
    _ host: any TopicHost, at listeners: BrokerListeners, measure: @escaping @Sendable () async -> LoadReport
  ) async throws {
    try await watch.start()
    // etcd lengthens a very short lease.
    let deadline = NIODeadline.now() + TimeAmount(max(membership.timeout, .seconds(2)) * 2)
    try await membership.renew(listeners, host)
    if session == nil {
      logger.notice("waiting for broker \(watch.map.soleBroker ?? name) to stop or for its session to expire")
    }
    while session == nil, watch.map.soleBroker == nil {
      guard .now() < deadline else {
        throw BrokerError(
          .conflict,
          "the region already has a broker named \(name); give each broker its own --advertised-address or "
            + "--admin-port")
      }
      try await pause(for: .milliseconds(200))
      try await membership.renew(listeners, host)
    }
    tasks.withLockedValue {
      $0 = [
        Task(on: loop) { await self.keep(host, listeners) },
        Task(on: loop) { await self.lead() },
        Task(on: loop) { await self.report(host, measure) },
      ]
    }
  }

  /// Hands all bundles to other brokers, as far as there are any and it is done in time.
  package func handOverAll(within limit: Duration) async {
    guard let session, !others.isEmpty else { return }
    await logger.attempt("hand over bundles") {
      try await membership.announceLeaving()
      try await tables.settleAll()
      _ = await watch.changes.wait(atMost: limit) { self.session != session || leaving(session, in: watch.map).isEmpty }
    }
  }

  /// Ends the session. The broker has closed its topics.
  package func leave() async {
    let tasks = tasks.withLockedValue { $0 }
    for task in tasks { task.cancel() }
    for task in tasks { await task.value }
    watch.stop()
    await membership.end()
  }

  /// Runs `step` after every change and at least at an interval; soon again if it fails.
  func repeating(_ what: String, every interval: @autoclosure () -> Duration, _ step: () async throws -> Void) async {
    while !Task.isCancelled {
      let seen = watch.changes.count
      do {
        try await step()
        await watch.changes.wait(since: seen, until: .now() + TimeAmount(interval()))
      } catch {
        logger.debug("failed to \(what)", metadata: ["reason": "\(error)"])
        await pauseUnlessCancelled(for: .milliseconds(200))
      }
    }
  }

  private func keep(_ host: any TopicHost, _ listeners: BrokerListeners) async {
    var known = holdings
    await repeating("renew the broker session", every: membership.timeout) {
      try await membership.renew(listeners, host)
      guard let session else { return }
      let (held, map) = (holdings, watch.map)
      let leaving = leaving(session, in: map)
      guard exchange(&known, with: held) != held || !leaving.isEmpty else { return }
      let foreign = Dictionary(grouping: host.presentTopics.filter { !owns($0) }, by: \.namespace)
      host.forgetForeignTopics()
      // Their table was deleted, or set back.
      await host.close(foreign.values.joined().filter { watch.map.holder(of: $0).owner != session })
      try await withThrowingTaskGroup(of: Void.self) { group in
        for name in leaving.keys {
          group.addTask { try await self.handOver(name, from: session, as: map, open: foreign[name] ?? [], host) }
        }
        try await group.waitForAll()
      }
    }
  }

  /// Hands over one bundle with open topics, and all without. The others serve on: no client waits for more than its own bundle.
  private func handOver(
    _ name: NamespaceName, from session: BrokerSession.ID, as map: RegionMap, open: [TopicName], _ host: any TopicHost
  ) async throws {
    let (key, bundles) = (RegionKeys.owners(of: name), policies.bundles(of: name))
    guard var table = map.tables[name]?.divided(bundles) else { return }
    var busy = Dictionary(grouping: open.filter { table[$0.bundleHash].isLeaving(session) }) {
      bundles.range(of: $0.bundleHash)
    }
    await host.close(busy.popFirst()?.value ?? [])
    let count = table.handOver(from: session) { busy[bundles.range(of: $0.lower)] == nil }
    guard try await watch.write(key, table.encoded, over: map.versions[key]) else { return }
    counts.withLockedValue { $0.handedOver += count }
    logger.info("handed over bundles", metadata: ["namespace": "\(name)", "bundles": "\(count)"])
  }

  private func leaving(_ session: BrokerSession.ID, in map: RegionMap) -> [NamespaceName: OwnerTable] {
    map.tables.filter { $0.value.spans.contains { $1.isLeaving(session) } }
  }

  // MARK: Topics

  package func owns(_ topic: TopicName) -> Bool { watch.map.holder(of: topic).isServed(by: session) }

  /// Whether a topic can return to this broker only with a new ``Holding/lastGain``.
  package func hasLost(_ topic: TopicName) -> Bool {
    session.map { !watch.map.holder(of: topic).isServed(by: $0) } ?? false
  }

  package var holdings: [NamespaceName: Holding] {
    let (map, session) = (watch.map, session)
    return map.tables.keys.reduce(into: [:]) { $0[$1] = Self.holding(of: $1, by: session, in: map) }
  }

  package func holding(of namespace: NamespaceName) -> Holding? {
    let (map, session) = (watch.map, session)
    return Self.holding(of: namespace, by: session, in: map)
  }

  private static func holding(of name: NamespaceName, by session: BrokerSession.ID?, in map: RegionMap) -> Holding? {
    let ranges = map.tables[name]?.spans.filter { $1.isServed(by: session) }.map(\.range) ?? []
    return ranges.isEmpty ? nil : Holding(ranges: ranges, lastGain: session.flatMap { map.gains[name]?[$0] })
  }

  /// Gives every bundle an owner. The leader does not do that for a namespace that is marked as deleted.
  package func settle(_ namespace: NamespaceName) async throws { try await tables.settle(namespace) }

  /// The other broker that has a topic or is getting it, as far as is known without asking.
  package func successor(of topic: TopicName) -> BrokerSession? {
    let map = watch.map
    return map.destination(map.holder(of: topic)).flatMap { $0.broker == name ? nil : $0 }
  }

  /// Who serves a topic; nil: this broker. One without an owner gets one, with `isAuthoritative` this broker if it may.
  package func remoteOwner(of topic: TopicName, isAuthoritative: Bool = false) async throws -> BrokerSession? {
    for attempt in 0..<3 {
      let session = try requireSession()
      if attempt > 0 {
        try await tables.settle(topic.namespace, wish: isAuthoritative ? (topic.bundleHash, session) : nil)
      }
      let map = watch.map
      if let owner = map.destination(map.holder(of: topic)) { return owner.id == session ? nil : owner }
    }
    // By its first words Pulsar's clients know that they can keep the connection.
    throw BrokerError.notReady(
      "Failed to acquire ownership of \(topic): the isolation policies exclude every running broker")
  }

  /// Returns when this broker may load a topic, waiting for one that is on its way here. Throws if it is another's.
  package func acquire(_ topic: TopicName) async throws {
    guard !owns(topic) else { return }
    try requireSession()
    // Whoever has sent the client here may know more.
    try await watch.read(RegionKeys.owners(of: topic.namespace))
    guard try await remoteOwner(of: topic) == nil else { throw Self.foreign(topic) }
    _ = await watch.changes.wait(atMost: settings.moveTimeout) {
      session == nil || watch.map.holder(of: topic).next != session
    }
    try require(topic)
  }

  /// Waits for as long as a dead broker keeps its topics. Returns whether this one has lost the topic by then.
  package func outlasts(_ owner: BrokerSession, of topic: TopicName) async -> Bool {
    await watch.changes.wait(atMost: membership.timeout * 2) { successor(of: topic)?.id != owner.id }
  }

  package func require(_ topic: TopicName) throws(BrokerError) {
    guard owns(topic) else { throw Self.foreign(topic) }
  }

  /// As ``require(_:)``, by the word of the metadata store.
  package func confirm(_ topic: TopicName) async throws {
    guard try await watch.read(RegionKeys.owners(of: topic.namespace)) != nil else { throw Self.foreign(topic) }
    try require(topic)
  }

  private static func foreign(_ topic: TopicName) -> BrokerError {
    .notReady("Topic \(topic) is served by another broker, or is being unloaded: look it up again")
  }
}
