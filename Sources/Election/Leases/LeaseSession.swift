/// A holder's side of a ``PromiseSession``: the renewals that it has sent to one voter, and the lease that they gave.
struct LeaseSession: Sendable {
  private(set) var id: ElectionTicket?
  private(set) var end: BootTime = .distantPast
  /// When the last renewal that got an answer was sent.
  private(set) var answered: BootTime = .distantPast
  private(set) var generation: Int64 = 0
  /// The namespaces whose current mandate the voter has not accepted in this session.
  private(set) var unclaimed: Set<String> = []
  private var unanswered: [(ticket: ElectionTicket, at: BootTime)] = []
  private var nextRenewal: BootTime = .distantPast

  /// A region that could send but not hear would otherwise hold the promises for ever, and nobody would serve.
  func isAnswering(at now: BootTime) -> Bool { now - answered < ElectionTiming.hearing }

  /// Half a tick early, so that the jitter of ticks does not stretch the interval.
  func isDue(at now: BootTime) -> Bool { now + ElectionTiming.tick / 2 >= nextRenewal }

  mutating func claim(_ namespace: String) {
    unclaimed.insert(namespace)
    nextRenewal = .distantPast
  }

  mutating func renewNow() { nextRenewal = .distantPast }

  mutating func claimed(_ namespace: String) { unclaimed.remove(namespace) }

  mutating func giveUp(_ namespace: String) {
    unclaimed.remove(namespace)
    generation += 1
  }

  mutating func sending(_ ticket: ElectionTicket, at now: BootTime) {
    unanswered.removeAll { now - $0.at >= ElectionTiming.lease }
    unanswered.append((ticket, now))
    nextRenewal = now + ElectionTiming.renewal
  }

  /// When the renewal was sent; nil if its answer is repeated or has been overtaken.
  mutating func answer(to ticket: ElectionTicket, at now: BootTime) -> BootTime? {
    guard let index = unanswered.firstIndex(where: { $0.ticket == ticket }) else { return nil }
    let wasAnswering: Bool = isAnswering(at: now)
    answered = unanswered[index].at
    unanswered.removeFirst(index + 1)
    if !wasAnswering, isAnswering(at: now) { nextRenewal = .distantPast }
    return answered
  }

  /// The voter's promise began at some time after `sent`.
  mutating func extend(in session: ElectionTicket, from sent: BootTime) {
    (id, end) = (session, sent + ElectionTiming.lease)
  }
}
