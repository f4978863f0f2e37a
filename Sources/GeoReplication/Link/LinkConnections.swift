import EventLoops
import PulsarClient
import Telemetry
import Transport

/// A link's connections on one event loop: one to each of the remote's brokers that own topics of that loop.
///
/// Confined to `eventLoop`. A topic's stream never leaves the topic's loop, and the loops stripe the link. A connection is made
/// when a stream asks for it, with one attempt at a time for each broker, and is closed when the broker stops answering.
final class LinkConnections: @unchecked Sendable {
  /// A connection that is open or being made.
  private final class PooledConnection: @unchecked Sendable {
    /// Those that wait for the connection; nil once the attempt has ended.
    var waiters: [UInt64: EventLoopPromise<PulsarConnection?>]? = [:]
    var open: (connection: PulsarConnection, watch: ConnectionWatch)?
  }

  /// The consecutive failures of a broker's connections.
  private struct Failures {
    var count = 0
    var nextAttempt = NIODeadline.distantPast
  }

  let eventLoop: any EventLoop
  private let configuration: ReplicationConfiguration
  private let logger: Logger
  private var pool: [ServiceAddress: PooledConnection] = [:]
  private var failures: [ServiceAddress: Failures] = [:]
  private var lastWaiter: UInt64 = 0
  /// The brokers that streams have been connected to, and that have not failed on their own since.
  private var reached: Set<ServiceAddress> = []
  /// The brokers that were in use when the pool last had a connection.
  private var recent: [ServiceAddress] = []
  private let spares: SpareConnections

  init(eventLoop: any EventLoop, configuration: ReplicationConfiguration, logger: Logger) {
    (self.eventLoop, self.configuration, self.logger) = (eventLoop, configuration, logger)
    spares = SpareConnections(eventLoop: eventLoop, logger: logger)
  }

  /// The connection to the broker at `address`, made if there is none.
  func connection(to address: ServiceAddress, options: ConnectionOptions) -> EventLoopFuture<PulsarConnection> {
    connection(to: address, options: options, within: nil).flatMapThrowing {
      guard let connection = $0 else { throw LinkError("no answer from broker \(address)") }
      return connection
    }
  }

  /// As ``connection(to:options:)``, but the result is nil if the connection is not ready in time. The attempt continues.
  func connection(
    to address: ServiceAddress, options: ConnectionOptions, within limit: TimeAmount?
  ) -> EventLoopFuture<PulsarConnection?> {
    eventLoop.assertInEventLoop()
    if let open = pool[address]?.open, open.connection.isActive {
      return eventLoop.makeSucceededFuture(open.connection)
    }
    let pending = pool[address].flatMap { $0.waiters == nil ? nil : $0 }
    let pooled = pending ?? PooledConnection()
    let promise = eventLoop.makePromise(of: PulsarConnection?.self)
    lastWaiter += 1
    pooled.waiters?[lastWaiter] = promise
    if let limit {
      let timer = eventLoop.scheduleTask(in: limit) { [id = lastWaiter] in
        pooled.waiters?.removeValue(forKey: id)?.succeed(nil)
      }
      promise.futureResult.whenComplete { _ in timer.cancel() }
    }
    guard pending == nil else { return promise.futureResult }
    pool[address] = pooled
    if let spare = spares.take(to: address) {
      adopt(spare, as: pooled, address)
    } else if let next = failures[address]?.nextAttempt, next > .now() {
      eventLoop.scheduleTask(deadline: next) { self.connect(pooled, address, options) }
    } else {
      connect(pooled, address, options)
    }
    return promise.futureResult
  }

  func hasReached(_ address: ServiceAddress) -> Bool { reached.contains(address) }

  /// The region has another address or other credentials, or the link has stopped.
  func forgetBrokers() {
    (reached, recent) = ([], [])
    spares.discardAll()
  }

  /// Begins to connect to the brokers that streams are likely to ask for once the link is up.
  func prepare(options: ConnectionOptions, lifetime: TimeAmount) {
    for address in recent { spares.prepare(to: address, options: options, lifetime: lifetime) }
  }

  private func connect(_ pooled: PooledConnection, _ address: ServiceAddress, _ options: ConnectionOptions) {
    guard pooled.waiters != nil else { return }
    var options = options
    options.shouldHandshake = { pooled.waiters != nil }
    adopt(PulsarConnection.connect(to: address, options: options, on: eventLoop, logger: logger), as: pooled, address)
  }

  private func adopt(
    _ attempt: EventLoopFuture<PulsarConnection>, as pooled: PooledConnection, _ address: ServiceAddress
  ) {
    attempt.whenComplete { result in
      switch result {
      case .success(let connection):
        guard pooled.waiters != nil else { return connection.close(.connection("connection is no longer needed")) }
        pooled.open = (connection, ConnectionWatch(timeout: self.configuration.heartbeatTimeout, now: .now()))
        self.reached.insert(address)
        if !self.recent.contains(address) { self.recent.append(address) }
        self.failures[address] = nil
        connection.onPong = { [weak pooled] number, _ in pooled?.open?.watch.answered(number, now: .now()) }
        connection.closeFuture.whenComplete { _ in if self.pool[address] === pooled { self.pool[address] = nil } }
        self.finish(pooled, .success(connection))
      case .failure(let error):
        guard pooled.waiters != nil else { return }
        self.pool[address] = nil
        self.noteFailure(of: address)
        self.finish(pooled, .failure(error))
      }
    }
  }

  private func finish(_ pooled: PooledConnection, _ result: Result<PulsarConnection?, any Error>) {
    for (_, waiter) in (pooled.waiters.take() ?? [:]).sorted(by: { $0.key < $1.key }) { waiter.completeWith(result) }
  }

  private func noteFailure(of address: ServiceAddress) {
    // Its streams look their topics up again instead of returning to it.
    reached.remove(address)
    var generator = Chance()
    let count = failures[address]?.count ?? 0
    let pause = configuration.reconnectBackoff.delay(attempt: count, using: &generator)
    failures[address] = Failures(count: count + 1, nextAttempt: .now() + TimeAmount(pause))
  }

  /// Closes the connections that are dead, and pings the others.
  /// - Returns: when any of them last made progress.
  func heartbeat(pathDelay: TimeAmount) -> NIODeadline {
    eventLoop.assertInEventLoop()
    let (now, nowMs) = (NIODeadline.now(), WallClock.nowMs())
    var lastProgress = NIODeadline.distantPast
    if !pool.isEmpty { recent.removeAll { pool[$0] == nil } }
    for (address, pooled) in pool {
      guard let connection = pooled.open?.connection, connection.isActive else { continue }
      lastProgress = max(lastProgress, connection.lastProgress)
      if let silence = pooled.open?.watch.check(Self.activity(of: connection), pathDelay: pathDelay, now: now) {
        let reason = "no answer from broker \(connection.address) for \(silence.nanoseconds / 1_000_000_000) s"
        logger.warning("closed link connection", metadata: ["reason": "\(reason)"])
        noteFailure(of: address)
        connection.close(.connection(reason))
      } else {
        pooled.open?.watch.pinged(nowMs, writtenBytes: connection.writtenBytes, now: now)
        connection.ping(clockMs: nowMs)
      }
    }
    return lastProgress
  }

  private static func activity(of connection: PulsarConnection) -> ConnectionWatch.Activity {
    ConnectionWatch.Activity(
      lastReceived: connection.lastReceived, lastProgress: connection.lastProgress,
      sendsSignals: connection.sendsSignals, writtenBytes: connection.writtenBytes)
  }

  /// Closes the connections that have stood still since `limit`, and returns whether there were any.
  func closeStalled(since limit: NIODeadline) -> Bool {
    closeOpen("the connection stalled and was replaced") { connection in
      let watch: ConnectionWatch? = pool.values.first { $0.open?.connection === connection }?.open?.watch
      return watch?.isStalled(Self.activity(of: connection), since: limit) == true
    }
  }

  /// Ends all attempts, and closes the connections that `keeps` does not accept. Their streams receive the reason.
  func close(_ reason: String, keeping keeps: (PulsarConnection) -> Bool = { _ in false }) {
    eventLoop.assertInEventLoop()
    failures = [:]
    let closed = pool.filter { $0.value.open.map { keeps($0.connection) } != true }
    for address in closed.keys { pool[address] = nil }
    for pooled in closed.values {
      pooled.open?.connection.close(.connection(reason))
      finish(pooled, .failure(LinkError("the link went down while connecting")))
    }
  }

  /// Closes the open connections that match, and returns whether there were any.
  func closeOpen(_ reason: String, where matches: (PulsarConnection) -> Bool) -> Bool {
    let closed = pool.values.compactMap { $0.open?.connection }.filter(matches)
    for connection in closed { connection.close(.connection(reason)) }
    return !closed.isEmpty
  }
}
