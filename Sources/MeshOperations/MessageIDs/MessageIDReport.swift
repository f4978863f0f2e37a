import Catalog
import Failover

/// What a failover does to message IDs: the field `messageIds` of a plan, a result, or a standby in the status.
package struct MessageIDReport: Encodable, Sendable, Equatable {
  private enum CodingKeys: CodingKey { case choice, changes, isShared, hasLocalHistory, reason, remedy }

  package let outlook: MessageIDOutlook
  package let choice: MessageIDChoice
  /// False if the active region stays in its epoch. The reason is then about the next failover.
  package let takesEpoch: Bool
  package let changes: Bool
  /// Whether the regions share IDs afterwards.
  package let isShared: Bool
  let hasLocalHistory: Bool
  let reason: RenumberingReason?
  /// Nil if the regions share IDs afterwards.
  let remedy: String?

  /// - Parameter region: the one that the remedy makes active.
  init(
    _ outlook: MessageIDOutlook, choice: MessageIDChoice, takesEpoch: Bool = true, of namespace: NamespaceName,
    in region: String
  ) {
    (self.outlook, self.choice, self.takesEpoch, reason) = (outlook, choice, takesEpoch, outlook.reason)
    (changes, isShared) = (takesEpoch && !outlook.isKept, outlook.series != nil)
    hasLocalHistory = outlook.series?.hasLocalHistory == true
    remedy = outlook.series == nil ? outlook.reason?.remedy(for: "\(namespace)", in: region) : nil
  }

  /// Whether the choice is in effect afterwards. A series that only awaits its confirmation is.
  package var meetsChoice: Bool { choice == .local || isShared || !takesEpoch && reason?.kind == .unconfirmed }

  /// Empty if the IDs are kept.
  var cause: String { reason.map { ", because \($0.text)" } ?? "" }

  var historyLines: [String] {
    guard let series = outlook.series, let last = series.lastEpoch else { return [] }
    return [
      "  Messages from before epoch \(series.firstEpoch) keep local IDs, which change at every failover. "
        + "The other IDs are stable through epoch \(last)."
    ]
  }

  /// A change is among the plan's findings instead.
  package var planLines: [String] {
    guard isShared else { return [] }
    return [
      changes
        ? "Message IDs will be shared from this failover on."
        : hasLocalHistory ? "Older message IDs will change." : "Message IDs will be kept."
    ] + historyLines
  }

  var resultLines: [String] {
    guard choice == .shared else { return [] }
    guard let remedy else {
      return [
        changes
          ? "Message IDs have changed, and are now shared."
          : hasLocalHistory ? "Older message IDs have changed." : "Message IDs were kept."
      ] + historyLines
    }
    let event: String = changes ? "message IDs have changed" : "the next failover can change message IDs"
    return ["Warning: \(event)\(cause).", "  \(remedy)"]
  }
}

extension MessageIDReport {
  /// What a run did. The records decide, because the answer to an activation can be lost.
  init(after outcome: FailoverCoordinator.Outcome, of plan: FailoverPlan) {
    let tookEpoch: Bool = outcome.home.epoch > plan.home.epoch
    var outlook: MessageIDOutlook = tookEpoch ? SeriesRules(outcome.home).present : outcome.messageIDs
    if tookEpoch, let series = outlook.series, series != plan.home.series {
      outlook = .starts(series, because: outcome.messageIDs.reason ?? .notChosen)
    }
    self.init(outlook, choice: outcome.home.messageIDs, takesEpoch: tookEpoch, of: plan.namespace, in: plan.to)
  }
}
