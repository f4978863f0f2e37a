import EventLoops

/// Decides whether a connection that carries streams is dead, as opposed to slow. A value without I/O.
struct ConnectionWatch: Sendable {
  /// What the connection has seen so far.
  struct Activity: Sendable {
    var lastReceived: NIODeadline
    var lastProgress: NIODeadline
    /// Whether the broker sends signs of life unasked. Apache Pulsar and earlier releases only answer pings.
    var sendsSignals: Bool
    var writtenBytes: Int
  }

  /// How many heartbeat timeouts a connection gets when its silence may be caused by queued data.
  static let queueAllowance: Int64 = 6
  /// A ping that follows more unconfirmed bytes than this may take long to arrive.
  private static let queueBytes = 64 << 10

  private let timeout: TimeAmount
  private var answeredAt: NIODeadline
  private var lastCheck: NIODeadline
  /// The number, the position in the output and the time of each unanswered ping, the oldest first.
  private var pings: [(number: Int64, writtenBytes: Int, sentAt: NIODeadline)] = []
  /// The position in the output up to which the broker has read.
  private var confirmedBytes = 0
  /// Time during which this process was paused does not count against the broker.
  private var listeningSince: NIODeadline

  init(timeout: TimeAmount, now: NIODeadline) {
    (self.timeout, answeredAt, lastCheck, listeningSince) = (timeout, now, now, now)
  }

  /// Records a ping that is being sent.
  mutating func pinged(_ number: Int64, writtenBytes: Int, now: NIODeadline) {
    if pings.count < 64 { pings.append((number, writtenBytes, now)) }
  }

  /// Records a pong; `number` is nil if the broker does not echo it.
  mutating func answered(_ number: Int64?, now: NIODeadline) {
    answeredAt = now
    guard let index = number.map({ number in pings.lastIndex { $0.number <= number } }) ?? pings.indices.first else {
      return
    }
    confirmedBytes = pings[index].writtenBytes
    pings.removeSubrange(...index)
  }

  /// Whether either direction has stood still since `limit`. TCP resumes each at its own time, so a broker that is heard may
  /// still receive nothing.
  func isStalled(_ activity: Activity, since limit: NIODeadline) -> Bool {
    if activity.lastReceived < limit { return true }
    guard let oldest = pings.first else { return false }
    return oldest.sentAt < limit && activity.lastProgress < limit
  }

  /// For how long the broker has not answered, if that is too long. To be called at the heartbeat's interval.
  ///
  /// - Parameter pathDelay: the current delay of the control connection's heartbeats, which measures the path's queues.
  mutating func check(_ activity: Activity, pathDelay: TimeAmount, now: NIODeadline) -> TimeAmount? {
    if now - lastCheck > timeout, lastCheck != listeningSince { listeningSince = now }
    lastCheck = now
    guard let oldest = pings.first else { return nil }
    let longest = TimeAmount.nanoseconds(timeout.nanoseconds * Self.queueAllowance)
    let mayBeQueued = !activity.sendsSignals && oldest.writtenBytes - confirmedBytes > Self.queueBytes
    let silence = now - max(activity.lastReceived, listeningSince)
    if silence >= (mayBeQueued ? longest : timeout) + pathDelay { return silence }
    // The broker is heard, but nothing from this side reaches it.
    let unanswered = now - max(answeredAt, activity.lastProgress, listeningSince)
    return unanswered >= longest + pathDelay ? unanswered : nil
  }
}
