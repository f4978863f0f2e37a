import Telemetry
import EventLoops

extension Connection {
  /// How a connection reads, writes and ends.
  public struct Options: Sendable {
    /// Room of the smallest read in bytes.
    public var smallestRead = 512
    /// Room of the first read.
    public var firstRead = 4 << 10
    /// Room of the largest read.
    public var largestRead = 256 << 10
    /// Reads in one turn of the loop; then others have theirs.
    public var readsPerTurn = 16
    /// Called after two reads in one turn. If it returns true, the turn ends there.
    public var hasCompetition: (@Sendable () -> Bool)?
    /// More waiting bytes than this make the connection unwritable.
    public var highWriteMark = 1 << 20
    /// Fewer waiting bytes than this make it writable again.
    public var lowWriteMark = 256 << 10
    /// Whether this side may go on sending after the other end has ended its side.
    public var allowsHalfClosure = false
    /// Whether nothing is read before `resumeReading()`.
    public var isPaused = false
    /// The longest pause after which what was lost is sent again; nil: the system's, which grows with the time that nothing
    /// passes. Only for who watches the connection: with a short one the system gives it up after seconds, not minutes.
    public var longestRetransmission: TimeAmount?
    /// The time that a TLS handshake at the start may take.
    public var handshakeTimeout = TimeAmount.seconds(10)
    /// The time within which whoever connects to a ``Listener`` must say something; nil: there is none.
    public var silenceTimeout: TimeAmount? = .seconds(10)

    /// What a ``Listener`` allows strangers; nil: anything.
    public var arrivals: ArrivalLimits?
    /// Whether owners begin TLS themselves, so that connections to a plain port count as handshakes.
    public var startsTLS = false
    /// Set by the ``Listener`` that accepted the connection.
    var handshakeBudget: HandshakeBudget?

    /// The defaults.
    public init() {}

    func allowsRead(after reads: Int) -> Bool { reads < readsPerTurn && (reads != 2 || hasCompetition?() != true) }
  }

  /// Whether the system can send again what was lost after a pause of a second at most: see ``Options/longestRetransmission``.
  public static var canLimitRetransmission: Bool { Socket.canLimitRetransmission }

  /// As ``Options/longestRetransmission``, for a connection that turns out to be watched. Confined to the loop.
  public func limitRetransmission(to pause: TimeAmount) {
    eventLoop.assertInEventLoop()
    if isActive { wire.limitRetransmission(to: pause) }
  }

  /// Closes the connection unless the other end has said something by then. Confined to the loop.
  func closeIfSilent(after time: TimeAmount) {
    eventLoop.assertInEventLoop()
    guard isActive else { return }
    let timer = eventLoop.scheduleTask(in: time) { [weak self] in
      guard let self, isSilent else { return }
      Limit.greetingTime.reached()
      close(ConnectionError.silent(time))
    }
    closeFuture.whenComplete { _ in timer.cancel() }
  }
}
