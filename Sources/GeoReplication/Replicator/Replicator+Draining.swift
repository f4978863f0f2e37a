import EventLoops
import Failover
import Statistics
import Topics

extension Replicator: DrainableReplicator {
  var unconfirmedBacklog: FailoverFacts.Backlog? {
    lag(now: .now()).map {
      FailoverFacts.Backlog(messages: $0.messages, bytes: $0.bytes, seconds: $0.isAgeKnown ? $0.seconds : .infinity)
    }
  }

  var knowsDestination: Bool { !owesHistory && (state.stage.flow != nil || following.isIndirect) }

  var isContradicted: Bool { state.isStuck && state.remote.incarnation != nil }

  var isBehindDestination: Bool {
    isContradicted && (unconfirmedBacklog?.messages == 0 || rollback == .older(through: topic.log.lastConfirmed))
  }

  var hasUnsendableMessages: Bool { isContradicted && rollback == .reused && unconfirmedBacklog?.messages != 0 }

  var stallReason: String? {
    obstructingPause?.summary ?? stream?.turn?.obstacle
      ?? (state.stage.flow == nil && !state.reason.isEmpty ? state.reason : transactionObstacle?.reason)
  }
}
