import Catalog

/// The state machine of a failover. Each function returns a record that is greater than this one, or equal to it.
extension NamespaceHome {
  /// Starts a failover, or keeps the one to `target` that is in progress.
  package func beginning(to target: String, nowMs: Int64) -> NamespaceHome {
    guard transition?.to != target else { return self }
    return revised { $0.transition = Transition(to: target, step: .draining, sinceMs: nowMs) }
  }

  /// Keeps the revision, so that a concurrent cancellation wins.
  package func movingSubscriptions() -> NamespaceHome {
    var next = self
    next.transition?.step = .movingSubscriptions
    return next
  }

  package func cancelling() -> NamespaceHome { transition == nil ? self : revised { $0.transition = nil } }

  package func endingHold(_ outcome: LateMessages) -> NamespaceHome {
    heldRegions.isEmpty ? self : revised { $0.takeover?.lateMessages = outcome }
  }

  package func changingAddress(to new: BrokerAddress) -> NamespaceHome {
    address == new ? self : revised { $0.address = new }
  }

  /// - Parameter lost: the regions that were not drained.
  package func activating(
    _ target: String, at address: BrokerAddress, lost: Set<String> = [], holds: Bool = false, nowMs: Int64
  ) -> NamespaceHome {
    var next = nextEpoch(unreachable: lost, nowMs: nowMs)
    (next.region, next.address) = (target, address)
    if !lost.isEmpty {
      let holds = holds || !lost.isDisjoint(with: heldRegions)
      next.takeover = Takeover(regions: lost.sorted(), lateMessages: holds ? .hold : .deliver)
    }
    return next
  }

  /// Makes all regions active.
  package func releasing(unreachable: Set<String> = [], nowMs: Int64) -> NamespaceHome {
    if region == nil, !mayHaveEnded(in: unreachable) { return cancelling() }
    var next = nextEpoch(unreachable: unreachable, nowMs: nowMs)
    next.epoch = min(next.epoch, epoch - idEpoch + Self.lastEpoch)
    return next
  }

  /// Whether one of these regions may have activated itself without the others knowing.
  package func mayHaveEnded(in unreachable: Set<String>) -> Bool {
    transition.map { unreachable.contains($0.to) } ?? false
  }

  private func nextEpoch(unreachable: Set<String>, nowMs: Int64) -> NamespaceHome {
    var next = NamespaceHome()
    next.epoch = epoch + (mayHaveEnded(in: unreachable) ? 2 : 1)
    (next.previous, next.sinceMs) = (region, nowMs)
    return next
  }

  private func revised(_ change: (inout NamespaceHome) -> Void) -> NamespaceHome {
    var next = self
    next.revision += 1
    change(&next)
    return next
  }
}

extension NamespaceHome {
  /// One line for the log and the audit log.
  package var summary: String {
    let parts: [String?] = [
      "epoch \(epoch)", "active in \(region ?? "all regions")",
      transition.map { "failing over to \($0.to) (\($0.step.rawValue))" },
      takeover.map { "forced from \($0.regions.joined(separator: ", ")) (\($0.lateMessages.rawValue))" },
    ]
    return parts.compactMap { $0 }.joined(separator: ", ")
  }
}
