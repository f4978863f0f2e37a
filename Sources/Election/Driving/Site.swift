/// What the namespaces of one voter share: the time, the sessions with other voters, and the way out.
struct Site<Home: ElectedHome>: Sendable {
  let name: String
  let run: UInt64
  var now: BootTime
  /// When the wall clock showed 0. Nothing that is needed for safety depends on it.
  var wallClockZero: BootTime = BootTime(milliseconds: 0)
  var peers: [String: Peer] = [:]
  var outbox: Outbox<Home> = Outbox()
  var sickSince: BootTime?
  /// See ``ElectionEvent/doubts(_:)``.
  var doubts: [String: Bool] = [:]
  var isLeaving: Bool = false
  /// The namespace that is being worked on, and when it must be looked at again.
  var namespace: String = ""
  var nextLook: BootTime = .distantFuture
  private var tickets: Int64 = 0

  init(name: String, run: UInt64, now: BootTime) { (self.name, self.run, self.now) = (name, run, now) }

  var mustHandOver: Bool { sickSince.map { now - $0 >= ElectionTiming.sickness } ?? false }

  /// Whether a doubt keeps this region from taking the namespace over. An operator has read the plan of a planned failover.
  func isDoubted(for cause: ElectionCause) -> Bool {
    doubts[namespace] != nil && cause != .operatorAcceptsLoss && cause != .planned
  }

  func isSick(_ voter: String) -> Bool {
    guard let condition = peers[voter]?.condition else { return voter == name && sickSince != nil }
    return condition.isAnswering && condition.isSick
  }

  mutating func newTicket() -> ElectionTicket {
    tickets += 1
    return ElectionTicket(run: run, number: tickets)
  }

  /// Whether that time has come. If not, the namespace is looked at again then.
  mutating func hasReached(_ time: BootTime) -> Bool {
    if now < time { nextLook = min(nextLook, time) }
    return now >= time
  }

  mutating func lookAgain(after delay: Milliseconds) -> BootTime {
    nextLook = min(nextLook, now + delay)
    return now + delay
  }

  mutating func audit(_ decision: ElectionDecision) { outbox.add(.audit(namespace: namespace, decision)) }
  mutating func perform(_ task: ElectionTask<Home>) { outbox.add(.perform(namespace: namespace, task)) }
  mutating func tell(_ peer: String, _ body: ElectionMessage<Home>.Body) {
    outbox.note(body, about: namespace, to: peer)
  }
}
