import EventLoops
import LinkWire
import PulsarClient
import Statistics
import TopicLog
import Topics

/// How long a replicator has waited for its topic's decision on late messages.
struct WithdrawalWait: Sendable {
  /// After this time the messages are delivered, so that a silent region does not stop replication to the others (R9).
  private static let limit: TimeAmount = .seconds(5)

  var since: NIODeadline?
  var isPolling: Bool = false

  func isOver(now: NIODeadline) -> Bool { since.map { now - $0 >= Self.limit } ?? false }
}

/// A replicator's part in the ``WithdrawalRule``.
extension Replicator {
  /// Whether the stream must not read on yet.
  func awaitsWithdrawal(on stream: OutboundStream) -> Bool {
    if !topic.isSavingWithdrawal {
      let isUndecided: Bool = topic.reviewLateMessages(for: link.remote, promised: stream.promised) {
        replicator(to: $0)?.destination ?? .unknown
      } backlogSeconds: {
        replicator(to: $0)?.lag(now: .now()).flatMap { $0.isAgeKnown ? $0.seconds : nil }
      }
      guard isUndecided else {
        // Once some late messages are sent, all are.
        if withdrawalWait.since != nil, !withdrawalWait.isOver(now: .now()) || topic.lease.isHeld {
          withdrawalWait.since = nil
        }
        return false
      }
      // A paused stream sends nothing anyway, and keeps its time for afterwards.
      guard !pauseWatch.isPaused, destination != .doubtful else { return false }
      withdrawalWait.since = withdrawalWait.since ?? .now()
      lookAtOldest()
    }
    guard !withdrawalWait.isPolling else { return true }
    withdrawalWait.isPolling = true
    eventLoop.scheduleTask(in: .milliseconds(100)) { [weak self] () -> Void in
      self?.withdrawalWait.isPolling = false
      self?.pump()
    }
    return true
  }

  func applyWithdrawal(to verdict: EntryFilter.Verdict, _ entry: LogEntry) -> EntryFilter.Verdict {
    guard topic.log.withdrawn?.contains(entry) == true, case .send(let facts, _, _) = verdict else { return verdict }
    return topic.isSavingWithdrawal ? .held(facts) : .skip(facts)
  }

  private func replicator(to region: String) -> Replicator? {
    region == link.remote ? self : topic.runningReplicators[region] as? Replicator
  }

  private var destination: WithdrawalRule.Destination {
    let backlog: LagState.Figures? = lag(now: .now())
    guard backlog?.messages != 0, !withdrawalWait.isOver(now: .now()), !following.isIndirect, refillID == nil,
      state.skipOrder == nil, !confirmations.areOwedAgain(after: state.acknowledged)
    else { return .doubtful }
    guard let stream, state.stage.flow != nil else { return .unknown }
    guard let peer = stream.connection.peer, stream.connection.linkCapabilities.contains(.finalWatermarks),
      state.remote.gaps.records.allSatisfy({ $0.through < state.lastSent })
    else { return .doubtful }
    // The backlog is only an upper bound until the entry after the watermark has been read.
    guard backlog != nil, state.inFlightCount == 0, let oldestEpoch, oldestEpoch.after >= state.lastSent else {
      return .unknown
    }
    return .stores(through: state.lastSent, incarnation: peer.incarnation)
  }
}
