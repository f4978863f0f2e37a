import Credentials
import Catalog
import EventLoops
import LinkWire
import PulsarClient
import PulsarWire
import Statistics
import Telemetry
import Transport

/// Everything that this region's broker sends to one remote region: a control connection whose heartbeats say whether
/// the region answers, and the connections of the topics' streams.
///
/// The control side is confined to `eventLoop`; what replicators on other loops need is in a lock that nobody holds for
/// long. What decides is in ``LinkState``.
///
/// When one connection attempt is accepted, the others are abandoned before their TLS handshakes. When the control
/// connection fails, stream connections that still receive data stay open.
final class Link: @unchecked Sendable {
  /// How connections of the link are made; replaced as a whole when the cluster's record changes.
  struct Endpoint: Sendable {
    var target: LinkTarget
    var options: ConnectionOptions
    /// The host of the target that answered the control connection. Lookups go to it, not to one that may be frozen.
    var answeringHost: ServiceAddress?
  }

  private struct Shared {
    var endpoint: Endpoint?
    var isUp = false
    var status = LinkStatus()
    var connections: [Int: LinkConnections] = [:]
    var replicators: [TopicName: Replicator] = [:]
    /// Topics that were closed and are to be loaded again, with what waited in them and when that was.
    var absent: [TopicName: (lag: LagState.Figures?, at: NIODeadline)] = [:]
    /// Which life of the remote region the last control connection led to; nil: it is no Meridian region.
    var remoteIncarnation: UInt64?
    var channel: LinkChannel?
    var handshake: LinkHandshake?
    var lastError: LinkDetails.Failure?
    /// When a connection of the streams last made progress.
    var lastProgress: NIODeadline = .distantPast
  }

  /// The remote region.
  let remote: String
  let region: String
  let incarnation: UInt64
  let configuration: ReplicationConfiguration
  let eventLoop: any EventLoop
  let logger: Logger
  let policies: PolicyStore
  private let shared = NIOLockedValueBox(Shared())
  /// Tells the remote region what is set for all.
  let policyTeller = PolicyTeller()
  let pulsarMirror: PulsarMirror
  let compressors: LinkCompressors
  let traffic: TrafficMeter
  /// The bytes that the streams may have in flight together.
  let budget: LinkBudget
  let openings: StreamOpenings = StreamOpenings()
  /// Enforces the bandwidth limits.
  let pacer: LinkPacer
  let turnRequests: ConcurrencyLimit = ConcurrencyLimit(StreamTurn.requestsPerLink)
  let refillClock: RefillThrottle.Clock = RefillThrottle.Clock([:])
  /// The verdict and its history.
  let journal = NIOLockedValueBox(LinkJournal())

  // Confined to `eventLoop`.
  private var state: LinkState
  private var control: PulsarConnection?
  private var watcher: ControlWatcher?
  private var heartbeat: RepeatedTask?
  private var nextAttempt: Scheduled<Void>?
  private var record: ClusterData?

  init(
    remote: String, region: String, incarnation: UInt64, policies: PolicyStore,
    configuration: ReplicationConfiguration, feeds: PolicyFeeds = PolicyFeeds(), compressors: LinkCompressors? = nil,
    on eventLoop: any EventLoop, logger: Logger, pacer: LinkPacer = LinkPacer(), traffic: TrafficMeter = TrafficMeter()
  ) {
    self.pacer = pacer
    self.traffic = traffic
    pulsarMirror = PulsarMirror(feeds: feeds)
    self.compressors = compressors ?? LinkCompressors(configuration.compression)
    self.remote = remote
    self.region = region
    self.incarnation = incarnation
    self.policies = policies
    self.configuration = configuration
    self.budget = LinkBudget(
      maximum: configuration.maxInFlightBytes, queueDelay: .milliseconds(configuration.queueDelayMillis))
    self.eventLoop = eventLoop
    var logger = logger
    logger[metadataKey: "link"] = "\(region)->\(remote)"
    self.logger = logger
    state = LinkState(
      heartbeatTimeout: configuration.heartbeatTimeout, connectionTimeout: configuration.connectionTimeout,
      isResentSoon: configuration.isResentSoon)
  }

  // MARK: From anywhere

  /// Connects, and stays connected until ``stop()``.
  func start() {
    eventLoop.execute { [self] in
      guard heartbeat == nil else { return }
      heartbeat = eventLoop.scheduleRepeatedTask(
        initialDelay: configuration.heartbeatInterval, delay: configuration.heartbeatInterval
      ) { [weak self] _ in self?.tick() }
      perform(state.start(now: .now()))
    }
  }

  /// Closes every connection; returns when the control side has ended.
  func stop() async {
    await eventLoop.perform { [self] in
      heartbeat?.cancel()
      heartbeat = nil
      onEachLoop { $0.forgetBrokers() }
      perform(state.stop())
    }
  }

  /// The cluster's record may have changed.
  func recordChanged() {
    eventLoop.execute { [self] in
      guard policies.cachedCluster(remote) != record else { return }
      onEachLoop { $0.forgetBrokers() }
      perform(state.addressChanged())
    }
  }

  /// What the control side last knew.
  var status: LinkStatus { shared.withLockedValue { $0.status } }

  /// Adds what the control side knows to the link's lag.
  func details(with lag: LinkLag) -> LinkDetails {
    let (handshake, failure, tls) = shared.withLockedValue { ($0.handshake, $0.lastError, $0.endpoint?.options.tls) }
    var details: LinkDetails = LinkDetails(lag)
    details.handshake = handshake
    details.localCertificate = tls.flatMap { CertificateSummary(of: $0) }
    if let failure, lag.isIndirect != true, failure.atMs >= details.lastError?.atMs ?? 0 { details.lastError = failure }
    return details
  }

  /// The channel for link messages; nil while link is down.
  var channel: LinkChannel? { shared.withLockedValue { $0.isUp ? $0.channel : nil } }

  /// The channel of the last control connection, even if it is closed.
  var lastChannel: LinkChannel? { shared.withLockedValue { $0.channel } }

  /// Whether the link is up, and the other end is an Apache Pulsar cluster.
  var leadsToPulsar: Bool {
    configuration.linkProtocol == .automatic && shared.withLockedValue { $0.isUp && $0.remoteIncarnation == nil }
  }

  /// When the certificate that the remote is shown stops being valid.
  var certificateEnd: CertificateEnd? { shared.withLockedValue { $0.endpoint }?.options.tls?.certificateEnd }

  /// Reads its files again if they changed, and says whether any did. Blocks.
  func reloadCertificates() throws -> Bool {
    try shared.withLockedValue { $0.endpoint }?.options.tls?.reloadIfChanged() ?? false
  }

  /// Which life of the remote region the link leads to, or last led to; nil if it is no Meridian region, or never stood.
  var remoteIncarnation: UInt64? { shared.withLockedValue { $0.remoteIncarnation } }

  /// The region has answered through relays. Without this, unloaded topics would not notice that it was rebuilt.
  func reachedThroughRelays(incarnation: UInt64) {
    // A link with an address also serves namespaces without relays, so it trusts only its own handshake.
    guard incarnation != 0, policies.cachedCluster(remote)?.hasNoAddress == true else { return }
    shared.withLockedValue { shared in
      guard !shared.isUp, shared.remoteIncarnation != incarnation else { return }
      (shared.remoteIncarnation, shared.absent) = (incarnation, shared.absent.mapValues { (nil, $0.at) })
    }
  }

  /// Partitions of a partitioned topic in this region.
  func partitions(of topic: TopicName) -> Int? { policies.cachedPartitions(of: topic)?.partitions }

  /// The replicators that use the link.
  var replicators: [Replicator] { shared.withLockedValue { Array($0.replicators.values) } }

  func register(_ replicator: Replicator) {
    // A canary is not part of the link's topics or lag.
    guard replicator.topic.name.namespace != CanaryName.namespace else { return }
    shared.withLockedValue {
      $0.replicators[replicator.topic.name] = replicator
      $0.absent[replicator.topic.name] = nil
    }
  }

  /// - Parameters:
  ///   - lag: what waits in the topic, if that is known.
  ///   - comesBack: whether the topic is to be loaded again, and is owed that much until then.
  func unregister(_ replicator: Replicator, leaving lag: LagState.Figures?, comesBack: Bool) {
    shared.withLockedValue {
      guard $0.replicators[replicator.topic.name] === replicator else { return }
      $0.replicators[replicator.topic.name] = nil
      $0.absent[replicator.topic.name] = comesBack ? (lag, .now()) : nil
    }
  }

  /// Topics that are to be loaded again. What waits in them ages, and does not grow. Those that policies do not replicate
  /// to the remote any more are owed nothing.
  func absentTopics(now: NIODeadline) -> [ReplicatorSample] {
    census(now: now) {}.absent
  }

  /// The running replicators, the absent topics and the result of `body`, all at one moment. A topic that is being loaded or
  /// parked leaves one of them only after it has entered another, so none is missed.
  func census<Rest>(now: NIODeadline, _ body: () -> Rest)
    -> (replicators: [Replicator], absent: [ReplicatorSample], rest: Rest)
  {
    let (replicators, topics, rest) = shared.withLockedValue { shared in
      shared.absent = shared.absent.filter { isReplicated($0.key) }
      return (Array(shared.replicators.values), shared.absent, body())
    }
    let absent: [ReplicatorSample] = topics.map { topic, left in
      var lag = left.lag
      if let messages = lag?.messages, messages > 0 {
        lag?.seconds += Double(max(0, (now - left.at).nanoseconds)) / 1e9
      }
      return ReplicatorSample(absent: topic, lag: lag)
    }
    return (replicators, absent, rest)
  }

  func forgetAbsent(_ topic: TopicName) { shared.withLockedValue { $0.absent[topic] = nil } }

  func forgetAbsent(where hasLeft: (TopicName) -> Bool) {
    shared.withLockedValue { $0.absent = $0.absent.filter { !hasLeft($0.key) } }
  }

  func isReplicated(_ topic: TopicName) -> Bool {
    policies.replicationPlan(of: topic)?.remoteClusters.contains(remote) == true
  }

  /// Throws unless a stream's connection leads to the region that the link is to.
  func verify(_ connection: PulsarConnection) throws {
    let reason: String
    if let peer = connection.peer {
      guard peer.region != remote else { return }
      reason = "\(connection.address) is region \(peer.region), not \(remote): correct the cluster record"
    } else {
      guard remoteIncarnation != nil else { return }
      reason = "\(connection.address) was returned by a lookup in region \(remote), but is not a broker of that region"
    }
    connection.close(.connection(reason))
    throw LinkError(reason)
  }

  /// How to connect now, and the connections of `loop`; throws the link's reason while it is not up.
  func entrance(on loop: any EventLoop) throws(LinkError) -> (Endpoint, LinkConnections) {
    let (endpoint, connections, status) = shared.withLockedValue { shared in
      let connections =
        shared.connections[loop.id] ?? LinkConnections(eventLoop: loop, configuration: configuration, logger: logger)
      shared.connections[loop.id] = connections
      return (shared.isUp ? shared.endpoint : nil, connections, shared.status)
    }
    guard let endpoint else { throw LinkError(status.reason.isEmpty ? "connecting" : status.reason) }
    return (endpoint, connections)
  }

  // MARK: Control

  private func tick() {
    let busyAt = control.map { control in min(control.lastReceived, shared.withLockedValue { $0.lastProgress }) }
    let actions = state.tick(remote: remoteDescription, busyAt: busyAt, now: .now(), nowMs: WallClock.nowMs())
    perform(actions, keepsLiveStreams: true)
    let pathDelay = state.delay(now: .now())
    onEachLoop { [self] connections in
      let progress = connections.heartbeat(pathDelay: pathDelay)
      shared.withLockedValue { $0.lastProgress = max($0.lastProgress, progress) }
    }
  }

  private var remoteDescription: String {
    guard let endpoint = shared.withLockedValue({ $0.endpoint }) else { return remote }
    let address = endpoint.target.proxy ?? endpoint.answeringHost ?? endpoint.target.address
    return "\(remote) (\(address.host):\(address.port))"
  }

  /// - Parameter keepsLiveStreams: whether only the control connection failed, which says nothing about other brokers.
  private func perform(_ actions: [LinkState.Action], keepsLiveStreams: Bool = false) {
    eventLoop.assertInEventLoop()
    for action in actions {
      switch action {
      case .connect(let attempt):
        record = policies.cachedCluster(remote)
        guard record?.hasNoAddress != true else {
          state.suspend(reason: "no direct link: the record of cluster \(remote) has no URL")
          if control != nil { disconnect(state.reason) }
          continue
        }
        connect(attempt)
        scheduleOverlappingAttempt()
      case .disconnect(let reason): disconnect(reason, keepsLiveStreams: keepsLiveStreams)
      case .announceUp: announceUp()
      case .ping(let number): control?.ping(clockMs: Int64(number))
      case .retry(let failures):
        var generator = Chance()
        let pause = configuration.reconnectBackoff.delay(attempt: failures, using: &generator)
        retry(after: state.phase == .waiting ? TimeAmount(pause) : state.attemptInterval)
      }
    }
    publish()
  }

  private func scheduleOverlappingAttempt() {
    retry(after: .nanoseconds(state.attemptInterval.nanoseconds * Chance.number(in: 80...100) / 100))
  }

  private func retry(after pause: TimeAmount) {
    nextAttempt?.cancel()
    nextAttempt = eventLoop.scheduleTask(in: pause) { [weak self] in
      guard let self else { return }
      perform(state.retry(now: .now()))
    }
  }

  private func publish() {
    shared.withLockedValue { shared in
      // The history is sampled once per second, so it misses a connection that is replaced at once.
      if !state.reason.isEmpty, state.reason != shared.status.reason {
        shared.lastError = LinkDetails.Failure(atMs: WallClock.nowMs(), reason: state.reason)
      }
      shared.isUp = state.phase == .up
      shared.status = LinkStatus(
        isUp: state.phase == .up, wasUp: state.wasUp, reason: state.reason, roundTrip: state.roundTrip,
        pathRoundTrip: state.pathRoundTrip, clockSkewMs: state.clockSkewMs)
    }
  }

  private func connect(_ attempt: UInt64) {
    let previous = shared.withLockedValue { $0.endpoint }
    let record = record
    // Certificates are files, and may have been replaced: a thread that may wait reads them.
    NIOThreadPool.singleton.runIfActive(eventLoop: eventLoop) { [self] in
      try endpoint(record, after: previous)
    }
    .flatMap { [self] endpoint -> EventLoopFuture<PulsarConnection> in
      // Threads finish in any order: an earlier record's address must not become what streams connect to.
      guard state.isCurrent(attempt: attempt) else {
        return eventLoop.makeFailedFuture(LinkError("cluster address changed while connecting"))
      }
      if shared.withLockedValue({ $0.endpoint?.target }) != endpoint.target {
        shared.withLockedValue { $0.endpoint = endpoint }
        // `recordChanged` misses a record that this attempt read first, and trust that is not in the record.
        onEachLoop { $0.forgetBrokers() }
      }
      var options = (shared.withLockedValue { $0.endpoint } ?? endpoint).options
      if state.preparesStreams {
        let lifetime: TimeAmount = .seconds(1) + .nanoseconds(3 * state.pathRoundTrip.nanoseconds)
        onEachLoop { [options] in $0.prepare(options: options, lifetime: lifetime) }
      }
      options.shouldHandshake = { [self] in
        guard state.accepted(attempt: attempt) else { return false }
        scheduleOverlappingAttempt()
        return true
      }
      return PulsarConnection.connect(to: endpoint.target.address, options: options, on: eventLoop, logger: logger)
    }
    .whenComplete { [weak self] result in
      guard let self else { return }
      switch result {
      case .success(let connection): connected(connection, attempt)
      case .failure(let error):
        perform(
          state.failed(attempt: attempt, reason: "\(remote): \(ErrorText.describe(error))"), keepsLiveStreams: true)
      }
    }
  }

  private func onEachLoop(_ body: @escaping @Sendable (LinkConnections) -> Void) {
    for connections in shared.withLockedValue({ Array($0.connections.values) }) {
      connections.eventLoop.execute { body(connections) }
    }
  }

  /// How a connection would be made with the current cluster record.
  func currentEndpoint() async throws -> Endpoint {
    try await NIOThreadPool.singleton.runIfActive { [self] in try endpoint(policies.cachedCluster(remote), after: nil) }
  }

  private func endpoint(_ record: ClusterData?, after previous: Endpoint?) throws -> Endpoint {
    var credential: ClientCredential?
    do {
      credential = try ClientCredential(
        plugin: record?.authenticationPlugin, parameters: record?.authenticationParameters)
    } catch {
      // The remote may not ask for it; if it does, its refusal says what it takes.
      logger.warning("ignoring invalid authenticationPlugin of the cluster record", metadata: ["reason": "\(error)"])
    }
    let joined = configuration.peers?.store.all[remote]
    if record?.authenticationPlugin ?? "" == "", joined?.certificateOnly != true {
      credential = configuration.credential()
    }
    let defaults = joined.flatMap { configuration.peers?.defaults(for: $0, over: configuration.tls) }
    let target = try LinkTarget(
      cluster: remote, record: record, defaults: defaults ?? configuration.tls, isEncrypted: configuration.isEncrypted,
      credential: credential)
    if let previous, previous.target == target {
      // A file that cannot be read now leaves the certificate that worked.
      do { _ = try previous.options.tls?.reloadIfChanged() } catch {
        logger.warning("failed to reload link certificates", metadata: ["reason": "\(error)"])
      }
      return previous
    }
    var options = ConnectionOptions()
    options.connectionTimeout = configuration.connectionTimeout
    options.clientVersion = "Meridian-Link"
    // A silence that ends before the link counts as down is over at once. Heartbeats say when to give up.
    options.longestRetransmission = .seconds(1)
    options.proxy = target.proxy
    options.authenticationSupplier = target.credential?.authentication
    if var tls = target.tls {
      tls.rules.calledRegion = remote
      options.tls = try TLSContext(tls, role: .client)
    }
    options.featureFlags.supportsReplDedupByLidAndEid = true
    if configuration.linkProtocol == .automatic {
      var peer = ProtoMeridianPeer()
      peer.region = region
      peer.incarnation = incarnation
      peer.linkVersion = LinkCapabilities.linkVersion
      peer.capabilities = LinkCapabilities.all.rawValue
      options.featureFlags.meridian = peer
    }
    return Endpoint(target: target, options: options)
  }

  private func connected(_ connection: PulsarConnection, _ attempt: UInt64) {
    if let peer = connection.peer, peer.region != remote {
      let reason = "\(connection.address) is region \(peer.region), not \(remote): correct the cluster record"
      connection.close(.connection(reason))
      return perform(state.failed(attempt: attempt, reason: reason))
    }
    var actions = state.connected(attempt: attempt, now: .now(), nowMs: WallClock.nowMs())
    guard let first = actions.first else {
      if state.phase == .up, !configuration.isResentSoon { replaceStalledConnections() }
      return connection.close(.connection("connection is no longer needed"))
    }
    if case .disconnect(let reason) = first {
      shared.withLockedValue { $0.lastError = LinkDetails.Failure(atMs: WallClock.nowMs(), reason: reason) }
      disconnect(reason)
      actions.removeFirst()
    }
    control = connection
    let handshake: LinkHandshake = LinkHandshake(of: connection)
    shared.withLockedValue { shared in
      shared.endpoint?.answeringHost = connection.address
      shared.handshake = handshake
    }
    let incarnation = connection.peer?.incarnation
    onEachLoop { _ = $0.closeOpen("the remote region was rebuilt") { $0.peer?.incarnation != incarnation } }
    let channel = LinkChannel(to: remote, over: connection, timeout: configuration.requestTimeout)
    shared.withLockedValue { shared in
      // A rebuilt region lacks more than the figures of closed topics say.
      if shared.remoteIncarnation != channel.remoteIncarnation {
        shared.absent = shared.absent.mapValues { (nil, $0.at) }
      }
      (shared.remoteIncarnation, shared.channel) = (channel.remoteIncarnation, channel)
    }
    let watcher = ControlWatcher { [weak self] error in
      guard let self, control === connection else { return }
      control = nil
      perform(
        state.failed(attempt: attempt, reason: "\(remote): \(ErrorText.describe(error))"), keepsLiveStreams: true)
    }
    self.watcher = watcher
    connection.register(watcher, id: connection.makeID())
    connection.onPong = { [weak self] echoed, clockMs in
      self?.state.answered(
        number: echoed.map { UInt64(bitPattern: $0) }, remoteClockMs: clockMs, now: .now())
      // Streams that open now size their first flight by this round trip.
      self?.publish()
    }
    logger.info("link established", metadata: ["address": "\(connection.address)"])
    perform(actions)
  }

  /// The path is open. TCP retransmits on each connection at its own time, so one may stay stalled for long after the control
  /// connection has resumed.
  private func replaceStalledConnections() {
    let limit = NIODeadline.now() - configuration.heartbeatInterval - configuration.heartbeatInterval
    onEachLoop { [self] connections in
      if connections.closeStalled(since: limit) {
        eventLoop.execute { self.announceUp() }
      }
    }
  }

  private func disconnect(_ reason: String, keepsLiveStreams: Bool = false) {
    let wasUp = shared.withLockedValue { $0.isUp }
    logger.log(level: wasUp ? .warning : .debug, "the link is down", metadata: ["reason": "\(reason)"])
    publish()
    let control = control
    self.control = nil
    watcher = nil
    control?.close(.connection(reason))
    let recently = NIODeadline.now() - .nanoseconds(configuration.heartbeatTimeout.nanoseconds / 2)
    onEachLoop { $0.close(reason) { keepsLiveStreams && $0.lastReceived > recently } }
  }

  private func announceUp() {
    publish()
    let byLoop = Dictionary(grouping: replicators) { $0.eventLoop.id }
    for group in byLoop.values {
      guard let loop = group.first?.eventLoop else { continue }
      // A turn later: by then streams whose connection was just replaced have failed, and need not sit out their pause.
      loop.execute { loop.executeInNextTurn { for replicator in group { replicator.linkIsUp() } } }
    }
  }
}
