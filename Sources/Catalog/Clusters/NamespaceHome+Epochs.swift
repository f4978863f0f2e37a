/// Epochs only rise, but a message ID has room for one cycle of them. An operator starts the next cycle.
extension NamespaceHome {
  package static let epochsPerCycle: Int = 1024

  /// The part of the epoch that message IDs contain.
  package var idEpoch: Int { epoch % Self.epochsPerCycle }

  /// How many more failovers fit into this cycle.
  package var epochsLeft: Int { max(0, Self.lastEpoch - 1 - idEpoch) }

  /// Whether another region may send it. The limit rises by one a second from 2026 on, so that the decision that outranks
  /// the highest record soon passes too. It stops short of what ``validate()`` allows, so that this decision can be stored.
  package func mayArrive(nowMs: Int64) -> Bool {
    let seconds: Int = Int(max(0, nowMs / 1000 - 1_767_225_600))
    let limit: Int = min((1 << 30) + seconds, Int(Int32.max) - (1 << 20))
    return (0..<limit).contains(epoch) && (0..<limit).contains(revision)
  }

  /// The first record of the next cycle. Message IDs fall.
  package func resettingEpochs(nowMs: Int64) -> NamespaceHome {
    var next: NamespaceHome = continued(in: epoch - idEpoch + Self.epochsPerCycle, because: "the epochs were reset")
    next.sinceMs = nowMs
    return next
  }

  /// The record that the region `local`, which has `present`, stores when it copies this one from another region.
  ///
  /// A region stores its own activation first. If it does not know the epoch in which it is active, it has lost its metadata,
  /// and its new ledger IDs may be lower. The next epoch keeps message IDs rising. It keeps the old start time, so that a
  /// concurrent failover to another region wins.
  package func copied(into local: String, over present: NamespaceHome) -> NamespaceHome {
    guard region == local, present.epoch < epoch, epochsLeft > 0 else { return self }
    let next: Int = min((sharedIDs?.claimedEpoch ?? epoch) + 1, epoch + epochsLeft)
    return continued(in: next, because: "the active region \(local) lost its metadata")
  }

  private func continued(in epoch: Int, because cause: String) -> NamespaceHome {
    var next: NamespaceHome = self
    (next.epoch, next.revision, next.previous) = (epoch, 0, region)
    next.sharedIDs = sharedIDs(after: cause)
    if heldRegions.isEmpty { next.takeover = nil }
    return next
  }
}
