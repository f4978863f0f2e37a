import Catalog

/// The state machine of a failover. Each function returns a record that is greater than this one, or equal to it.
extension NamespaceHome {
  /// Starts a failover, or keeps the one to `target` that is in progress.
  package func beginning(to target: String, nowMs: Int64, origin: String? = nil) -> NamespaceHome {
    guard transition?.to != target else { return self }
    return revised {
      $0.transition = Transition(to: target, step: .draining, sinceMs: nowMs)
      $0.transition?.origin = origin
      $0.sharedIDs?.change = nil
    }
  }

  /// Replaces what the failover in progress does to the series. The region that could finish it must store this first.
  package func planning(_ change: SharedMessageIDs.Change?) -> NamespaceHome {
    let claim: Int? = change.map { $0.series?.firstEpoch ?? epoch + 1 }
    guard let sharedIDs, sharedIDs.change != change || sharedIDs.claimedEpoch != claim else { return self }
    return revised {
      $0.sharedIDs?.change = change
      $0.sharedIDs?.claimedEpoch = claim
    }
  }

  /// Changes the choice within the epoch, which is possible only without a series.
  package func choosing(_ choice: MessageIDChoice?) -> NamespaceHome {
    guard let choice, choice != messageIDs, series == nil else { return self }
    return revised { $0.sharedIDs = choice == .shared ? SharedMessageIDs() : nil }
  }

  /// Records why the next failover renumbers, unless the choice is `local`.
  func noting(_ setback: RenumberingReason?) -> NamespaceHome {
    guard let setback = setback?.inRetrospect, let sharedIDs, sharedIDs.setback != setback else { return self }
    return revised { $0.sharedIDs?.setback = setback }
  }

  /// Keeps the revision, so that a concurrent cancellation wins.
  package func movingSubscriptions() -> NamespaceHome {
    var next = self
    next.transition?.step = .movingSubscriptions
    return next
  }

  package func cancelling() -> NamespaceHome {
    transition == nil ? self : planning(nil).revised { $0.transition = nil }
  }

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
    var next = nextEpoch(unreachable: lost, nowMs: nowMs, because: "two regions claimed to be active")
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
    var next = nextEpoch(unreachable: unreachable, nowMs: nowMs, because: "the namespace was released")
    next.epoch = min(next.epoch, epoch - idEpoch + Self.lastEpoch)
    return next
  }

  /// Whether one of these regions may have activated itself without the others knowing.
  package func mayHaveEnded(in unreachable: Set<String>) -> Bool {
    transition.map { unreachable.contains($0.to) } ?? false
  }

  /// It has no series: only ``SeriesRules`` carries one into another epoch.
  private func nextEpoch(unreachable: Set<String>, nowMs: Int64, because cause: String) -> NamespaceHome {
    var next = NamespaceHome()
    next.epoch = (mayHaveEnded(in: unreachable) ? claimedEpoch : epoch) + 1
    next.sharedIDs = sharedIDs(after: cause)
    let skipped: Int = next.epoch - epoch - 2
    if skipped > 0 { next.sharedIDs?.skippedEpochs = skipped }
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
      series.map { "shared message IDs since epoch \($0.firstEpoch)\(awaitsConfirmation ? " (unconfirmed)" : "")" },
      nextSeries.map { "shared message IDs planned from epoch \($0.firstEpoch)" },
      sharedIDs?.setback.map { "failovers renumber because \($0.text)" },
    ]
    return parts.compactMap { $0 }.joined(separator: ", ")
  }
}
