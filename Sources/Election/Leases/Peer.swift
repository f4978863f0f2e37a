/// Everything between this voter and one other, for all namespaces together.
struct Peer: Sendable {
  /// A change of this makes the elector look at all its namespaces.
  struct Condition: Equatable, Sendable {
    var isAnswering: Bool = false
    var isMissed: Bool = false
    var isSick: Bool = false
    var isPromised: Bool = false

    var isHealthy: Bool { isAnswering && !isSick && !isMissed }
  }

  var promises: PromiseSession
  var leases: LeaseSession = LeaseSession()
  var saysItIsSick: Bool = false
  private(set) var condition: Condition = Condition()
  private(set) var healthySince: BootTime = .distantFuture
  private let knownSince: BootTime
  /// The elector that has announced its end.
  private var leavingRun: UInt64?

  init(run: UInt64, now: BootTime) { (promises, knownSince) = (PromiseSession(run: run), now) }

  /// A delayed renewal of the same elector does not take its announcement back.
  mutating func hear(run: UInt64, isLeaving: Bool) { leavingRun = isLeaving || run == leavingRun ? run : nil }

  /// Returns whether the condition has changed.
  mutating func assess(at now: BootTime) -> Bool {
    let next: Condition = Condition(
      isAnswering: leases.isAnswering(at: now),
      isMissed: now - max(leases.answered, knownSince) >= ElectionTiming.alone || leavingRun != nil,
      isSick: saysItIsSick, isPromised: now < promises.end)
    guard next != condition else { return false }
    healthySince = next.isHealthy ? min(healthySince, now) : .distantFuture
    condition = next
    return true
  }
}
