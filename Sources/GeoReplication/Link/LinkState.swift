import EventLoops

/// What decides whether a link stands: its control connection's life, heartbeats and their figures.
///
/// Events and the time in, actions out; no I/O. While nobody answers, attempts overlap: one that began while nothing passed
/// can hang for seconds after the path is back. The first that succeeds counts, and what the others say counts for nothing.
/// A remote that accepts a connection and does not answer is frozen or overloaded: further attempts then back off.
/// Where the system may wait as long again before it sends again what was lost, they begin while the connection still stands.
public struct LinkState: Sendable {
  /// What the link is doing.
  public enum Phase: Sendable, Equatable {
    /// Not started yet, or stopped.
    case idle
    /// The control connection is being made.
    case connecting
    /// It stands, and is answered.
    case up
    /// It failed, and is made again after a pause.
    case waiting
  }

  /// What the carrier has to do.
  public enum Action: Sendable, Equatable {
    /// Make the control connection; its result comes back with this number. Call ``retry(now:)`` after ``attemptInterval``.
    case connect(attempt: UInt64)
    /// Close every connection of the link.
    case disconnect(reason: String)
    /// Streams may be opened now.
    case announceUp
    /// Send a heartbeat with this number: our clock in milliseconds since 1970.
    case ping(UInt64)
    /// Call ``retry(now:)`` after the pause that follows so many failures in a row.
    case retry(failures: Int)
  }

  /// Heartbeats remembered while they wait for their answer.
  private static let maximumOutstanding = 16
  /// Attempts that may be under way together.
  static let maximumAttempts = 20

  private let heartbeatTimeout: TimeAmount
  private let connectionTimeout: TimeAmount
  /// Whether what was lost is sent again within a second after the path is back.
  private let isResentSoon: Bool
  /// What the link is doing.
  public private(set) var phase = Phase.idle
  /// Why the link is not up; empty while it is.
  public private(set) var reason = ""
  /// Whether the link was ever up.
  public private(set) var wasUp = false
  /// The last round trip of a heartbeat.
  public private(set) var roundTrip: TimeAmount?
  /// The remote's clock minus ours in milliseconds, as seen by the heartbeat that was answered fastest of late.
  public private(set) var clockSkewMs: Double?
  private var attempt: UInt64 = 0
  /// Those without a result, and the one that made the connection.
  private var attempts: Set<UInt64> = []
  private var connectedAttempt: UInt64 = 0
  /// The attempts whose TCP connection the remote has accepted, and which wait for its answer.
  private var accepted: Set<UInt64> = []
  /// Attempts that were accepted since the remote last answered.
  private var handshakes = 0
  /// The shortest round trip of the last connection that was answered.
  private(set) var pathRoundTrip = TimeAmount.zero
  /// Since the remote last answered.
  private var failures = 0
  private var heardAt = NIODeadline.uptimeNanoseconds(0)
  private var outstanding: [(number: UInt64, sentAt: NIODeadline, sentAtMs: Int64)] = []
  private var nextPing: UInt64 = 1
  private var minimumRoundTrip = WindowedExtreme<Int64>(memory: .seconds(60), isBetter: { $0 < $1 })

  /// A link that was not started.
  ///
  /// - Parameters:
  ///   - heartbeatTimeout: the silence after which it is down.
  ///   - connectionTimeout: after which an unanswered attempt fails.
  ///   - isResentSoon: whether the system sends again what was lost within a second after the path is back.
  public init(heartbeatTimeout: TimeAmount, connectionTimeout: TimeAmount = .seconds(5), isResentSoon: Bool = true) {
    self.connectionTimeout = connectionTimeout
    self.heartbeatTimeout = heartbeatTimeout
    self.isResentSoon = isResentSoon
  }

  /// The shortest round trip of late.
  public var shortestRoundTrip: TimeAmount? { minimumRoundTrip.value.map { .nanoseconds($0) } }

  /// Whether the streams' connections are made alongside a new attempt. Not while the remote is slow to answer one.
  var preparesStreams: Bool { pathRoundTrip >= .milliseconds(50) && accepted.isEmpty }

  /// How long an attempt goes on alone. Entries flow within seven round trips after an attempt that finds the path open: on a
  /// long path the next one comes sooner.
  public var patience: TimeAmount {
    .milliseconds(max(250, 1000 - 7 * pathRoundTrip.nanoseconds / 1_000_000))
  }

  /// The time until the next attempt while others are in flight.
  ///
  /// An attempt that the remote has not accepted costs it nothing. After an accepted one, the time doubles from one second, but
  /// stays below the timeout, so that an attempt is always waiting when the remote resumes.
  public var attemptInterval: TimeAmount {
    guard !accepted.isEmpty else { return patience }
    return min(.seconds(1 << Int64(min(handshakes - 1, 6))), .nanoseconds(connectionTimeout.nanoseconds / 5 * 4))
  }

  /// How long a heartbeat takes at present, including the path's queues; zero while the link is not up.
  func delay(now: NIODeadline) -> TimeAmount {
    max(roundTrip ?? .zero, outstanding.first.map { now - $0.sentAt } ?? .zero)
  }

  /// Whether the connection may be one that stands still, though it is not given up yet.
  private func isInDoubt(_ now: NIODeadline) -> Bool {
    guard phase == .up, !isResentSoon, let oldest = outstanding.first else { return false }
    return now - oldest.sentAt >= max(.milliseconds(900), .nanoseconds(2 * pathRoundTrip.nanoseconds))
  }

  /// Begins to connect.
  public mutating func start(now: NIODeadline) -> [Action] {
    guard phase == .idle else { return [] }
    failures = 0
    return connect()
  }

  /// Ends it.
  public mutating func stop() -> [Action] {
    guard phase != .idle else { return [] }
    phase = .idle
    reason = "the link is closed"
    (attempts, accepted, handshakes) = ([], [], 0)
    return [.disconnect(reason: reason)]
  }

  /// The remote's address changed: everything is made anew at once.
  public mutating func addressChanged() -> [Action] {
    guard phase != .idle else { return [] }
    let reason = "the cluster's address or certificates were changed"
    phase = .waiting
    failures = 0
    (attempts, accepted, handshakes) = ([], [], 0)
    return [.disconnect(reason: reason)] + connect()
  }

  /// The remote has no address. No retry is scheduled; ``addressChanged()`` connects again.
  mutating func suspend(reason: String) {
    (phase, self.reason, roundTrip, outstanding) = (.waiting, reason, nil, [])
    (attempts, accepted, handshakes) = ([], [], 0)
  }

  /// The pause is over, or what is under way has had its time.
  public mutating func retry(now: NIODeadline) -> [Action] {
    guard phase == .waiting || phase == .connecting || isInDoubt(now) else { return [] }
    return attempts.count < Self.maximumAttempts ? connect() : [.retry(failures: failures)]
  }

  /// Whether the connection that this attempt asked for is still wanted.
  public func isCurrent(attempt: UInt64) -> Bool {
    (phase == .connecting || phase == .up && attempt != connectedAttempt) && attempts.contains(attempt)
  }

  /// The remote has accepted the TCP connection of an attempt. Returns whether the attempt goes on to its handshake.
  ///
  /// Attempts that are not accepted yet are abandoned: otherwise all those of an outage would handshake when the path is back.
  public mutating func accepted(attempt: UInt64) -> Bool {
    guard isCurrent(attempt: attempt) else { return false }
    if accepted.insert(attempt).inserted { handshakes += 1 }
    attempts = attempts.filter { accepted.contains($0) || $0 == connectedAttempt }
    return true
  }

  /// The control connection stands.
  public mutating func connected(attempt: UInt64, now: NIODeadline, nowMs: Int64) -> [Action] {
    guard isCurrent(attempt: attempt) else { return [] }
    var actions = [Action.announceUp]
    if phase == .up {
      guard isInDoubt(now) else {
        attempts.remove(attempt)
        accepted.remove(attempt)
        return []
      }
      actions.insert(.disconnect(reason: "the link's connections stalled and were replaced by a new one"), at: 0)
    }
    (attempts, accepted, handshakes) = ([attempt], [], 0)
    connectedAttempt = attempt
    phase = .up
    reason = ""
    wasUp = true
    heardAt = now
    outstanding = []
    minimumRoundTrip = WindowedExtreme(memory: .seconds(60), isBetter: { $0 < $1 })
    return actions + ping(now: now, nowMs: nowMs)
  }

  /// The control connection could not be made, or was lost.
  public mutating func failed(attempt: UInt64, reason: String) -> [Action] {
    accepted.remove(attempt)
    guard attempts.remove(attempt) != nil, phase != .up || attempt == connectedAttempt else { return [] }
    guard attempts.isEmpty || phase == .up else {
      self.reason = reason
      return []
    }
    return goDown(reason)
  }

  /// Sends a heartbeat, unless the remote has been silent for too long. To be called at the heartbeat's interval.
  ///
  /// - Parameters:
  ///   - remote: how the remote is called in the reason.
  ///   - busyAt: when the remote was last known to be running and receiving entries. Heartbeats then wait in the path's queues.
  public mutating func tick(
    remote: String, busyAt: NIODeadline? = nil, now: NIODeadline, nowMs: Int64
  ) -> [Action] {
    guard phase == .up else { return [] }
    let silence = now - heardAt
    let isQueued = busyAt.map { now - $0 < heartbeatTimeout } ?? false
    guard silence.nanoseconds < heartbeatTimeout.nanoseconds * (isQueued ? ConnectionWatch.queueAllowance : 1) else {
      return goDown("no answer from \(remote) for \((silence.nanoseconds + 500_000_000) / 1_000_000_000) s")
    }
    let help = isInDoubt(now) && accepted.isEmpty && attempts.count < Self.maximumAttempts ? connect() : []
    // What was heard settles all that was asked before.
    return ping(now: now, nowMs: nowMs) + help
  }

  /// A heartbeat was answered.
  ///
  /// - Parameters:
  ///   - number: of the heartbeat; `nil` if the remote does not echo it.
  ///   - remoteClockMs: the remote's clock.
  public mutating func answered(number: UInt64?, remoteClockMs: Int64?, now: NIODeadline) {
    guard phase == .up, !outstanding.isEmpty else { return }
    heardAt = now
    guard let index = number == nil ? 0 : outstanding.firstIndex(where: { $0.number == number }) else { return }
    let sent = outstanding[index]
    outstanding.removeSubrange(...index)
    failures = 0
    let elapsed = max(0, (now - sent.sentAt).nanoseconds)
    roundTrip = .nanoseconds(elapsed)
    minimumRoundTrip.add(elapsed, now: now)
    pathRoundTrip = shortestRoundTrip ?? pathRoundTrip
    if let remoteClockMs, minimumRoundTrip.value == elapsed || clockSkewMs == nil {
      clockSkewMs = Double(remoteClockMs) - Double(sent.sentAtMs) - Double(elapsed) / 2e6
    }
  }

  private mutating func connect() -> [Action] {
    attempt += 1
    attempts.insert(attempt)
    if phase != .up { phase = .connecting }
    return [.connect(attempt: attempt)]
  }

  private mutating func goDown(_ reason: String) -> [Action] {
    // Those that began beside the connection may find the path open before a new one does.
    attempts.remove(connectedAttempt)
    phase = attempts.isEmpty ? .waiting : .connecting
    self.reason = reason
    roundTrip = nil
    outstanding = []
    defer { failures += 1 }
    return [.disconnect(reason: reason), .retry(failures: failures)]
  }

  private mutating func ping(now: NIODeadline, nowMs: Int64) -> [Action] {
    // The clock itself, so that the remote sees it, but never the same twice.
    let number = max(nextPing, UInt64(max(0, nowMs)))
    nextPing = number + 1
    outstanding.append((number, now, nowMs))
    if outstanding.count > Self.maximumOutstanding { outstanding.removeFirst() }
    return [.ping(number)]
  }
}
