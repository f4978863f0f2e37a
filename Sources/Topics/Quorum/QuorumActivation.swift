import Catalog
import EventLoops
import TopicLog

/// Brings a new or stricter quorum into force once the topic has caught up. Only a policy change weakens it again.
struct QuorumActivation: Sendable {
  private enum Phase: Sendable {
    /// Measures how long replication takes to reach what was the end of the log.
    case catchingUp(target: Position, since: NIODeadline)
    /// New receipts are held, but entries up to `target` were acknowledged under the earlier rule.
    case confirming(target: Position)
    case inForce
  }

  /// A busy topic is never exactly at the end of its log. It has caught up when it is no further behind than this.
  private static let caughtUpLag: TimeAmount = .seconds(2)

  private(set) var wanted: ReplicationQuorum
  /// The rule for new receipts.
  private(set) var enforced: ReplicationQuorum?
  /// The rule that holds for all acknowledged messages. It is saved, and the next owner enforces it at once.
  private(set) var established: ReplicationQuorum?
  private var phase: Phase = .inForce

  init(_ wanted: ReplicationQuorum, established: ReplicationQuorum?, head: Position, now: NIODeadline) {
    (self.wanted, self.enforced, self.established) = (wanted, established, established)
    want(wanted, head: head, now: now)
  }

  /// The position that replication must reach next; nil when the quorum is in force.
  var target: Position? {
    switch phase {
    case .catchingUp(let target, _), .confirming(let target): target
    case .inForce: nil
    }
  }

  mutating func want(_ quorum: ReplicationQuorum, head: Position, now: NIODeadline) {
    wanted = quorum
    enforced = enforced?.weakened(to: quorum)
    established = established?.weakened(to: quorum)
    phase = established == quorum ? .inForce : .catchingUp(target: head, since: now)
  }

  mutating func advance(_ copies: RegionCopies, head: Position, now: NIODeadline) {
    if case .catchingUp(let target, let since) = phase, copies.havePassed(target, regions: wanted.regions) {
      let isClose = now - since <= max(Self.caughtUpLag, .milliseconds(wanted.maxLagMs))
      if isClose || copies.havePassed(head, regions: wanted.regions) {
        enforced = wanted
        phase = .confirming(target: head)
      } else {
        phase = .catchingUp(target: head, since: now)
      }
    }
    if case .confirming(let target) = phase, copies.havePassed(target, regions: wanted.regions) {
      established = wanted
      phase = .inForce
    }
  }
}

extension ReplicationQuorum {
  /// The strictest quorum that both this one and `other` guarantee.
  package func weakened(to other: ReplicationQuorum) -> ReplicationQuorum {
    ReplicationQuorum(regions: min(regions, other.regions), maxLagMs: max(maxLagMs, other.maxLagMs))
  }

  /// Why a topic with this many destinations refuses producers; nil if they are enough.
  package func refusal(destinations: Int) -> String? {
    guard destinations < regions - 1 else { return nil }
    return "the replication quorum needs \(regions) regions, but the topic has \(destinations + 1): add a region, "
      + "or lower or remove the quorum"
  }
}
