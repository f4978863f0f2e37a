/// What happens to an ``Elector``.
package enum ElectionEvent<Home: ElectedHome>: Sendable {
  case tick
  /// - Parameter from: the authenticated sender.
  case received(ElectionMessage<Home>, from: String)
  /// The last ``ElectionAction/store(_:)`` is durable.
  case stored
  /// No other elector of this voter starts before that time.
  case leads(until: BootTime)
  /// - Parameter took: how long ago the write began.
  case writeCheck(passed: Bool, took: Milliseconds = 0)
  /// The namespaces of which the region may lack acknowledged messages, and whether it must give each one up.
  case doubts([String: Bool])
  /// The voter's last broker is about to stop.
  case leaving
  /// In order. What they change is claimed in one renewal.
  case reports([(namespace: String, report: ElectionReport<Home>)])
  /// An operator has ordered a standby without a vote to ask the other voters for theirs. Repeat it until it has one.
  case rejoin(namespace: String, ElectionPolicy)
  /// Answered by a decision, which is ``ElectionDecision/refused(_:)`` if the command has no effect.
  case command(namespace: String, ElectionCommand<Home>)

  package static func report(namespace: String, _ report: ElectionReport<Home>) -> ElectionEvent {
    .reports([(namespace, report)])
  }
}

/// What the active region tells its elector about a namespace.
package enum ElectionReport<Home: ElectedHome>: Codable, Sendable {
  /// Receipts have waited for this standby for ``ElectionTiming/alone``.
  case stalled(standby: String)
  /// Receipts have waited for this standby for a moment. That is enough if it says that it cannot store.
  case awaited(standby: String)
  /// The standby has lost acknowledged messages or its vote, or will never get some messages.
  case incomplete(standby: String)
  /// The standby is far behind the other one, which could trim what it lacks.
  case lagging(standby: String)
  /// The standby's backlog is so short that producers could wait for it. Repeat it until the standby is eligible.
  case close(standby: String)
  /// Answers ``ElectionTask/catchUp(standby:_:)``.
  case caughtUp(standby: String, ElectionTicket)
  /// Answers ``ElectionTask/promote(_:term:sources:)``.
  case promoted(term: Term, Home)
  case homeChanged(Home)
  /// Answers ``ElectionTask/failBack(to:)``.
  case failbackFailed(to: String, reason: String)
  /// The region has begun a planned failover by itself.
  case moving(to: String, MoveReason)
  case moveFailed(to: String, reason: String)
  /// Answers ``ElectionTask/withdraw(_:)``.
  case withdrawn(ElectionTicket)
  /// The takeover of this term keeps failing.
  case blocked(term: Term)
}

package enum ElectionCommand<Home: ElectedHome>: Codable, Sendable {
  /// For each of the three voters, with the same mandate.
  case enable(Mandate<Home>)
  /// For the holder. The mode `off` disables elections. The voters cannot be changed.
  case configure(ElectionPolicy)
  /// For the holder.
  /// - Parameter isDrained: no broker serves producers or consumers any more, and the target has every message.
  case handOver(to: String, isDrained: Bool)
  /// For a standby, when the holder is lost. It takes a vote, but neither damping nor observing prevents it.
  case takeOver(acceptsLoss: Bool)
  /// For a region that has no majority. It turns elections off, and the old holder serves until it hears of that.
  case overrule
  /// For each voter, once elections are off.
  case forget
}
