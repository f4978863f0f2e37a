import Catalog

/// What a failover does to message IDs.
package enum MessageIDOutlook: Codable, Hashable, Sendable {
  case kept(MessageIDSeries)
  /// They change this time, and later failovers can keep them.
  case starts(MessageIDSeries, because: RenumberingReason)
  case renumbered(RenumberingReason)

  package var isKept: Bool { reason == nil }

  /// The series afterwards.
  package var series: MessageIDSeries? {
    switch self {
    case .kept(let series), .starts(let series, _): series
    case .renumbered: nil
    }
  }

  package var reason: RenumberingReason? {
    switch self {
    case .kept: nil
    case .starts(_, let reason), .renumbered(let reason): reason
    }
  }
}

/// What one failover command will do about message IDs.
package struct MessageIDPlan: Sendable {
  /// Without a new epoch no ID changes now, and `renumbered` is about the next failover.
  package var outlook: MessageIDOutlook
  /// False if the target is active already, and its series neither starts nor ends.
  package var takesEpoch: Bool
  /// Why the command cannot carry out the operator's choice.
  package var refusal: String?
  /// In a preview, the partitions whose last ID would change; nil if they are unknown.
  package var changingPartitions: [TopicName]?
  /// What the comparison after the drain builds on.
  var findings: SeriesFindings?

  /// The series that the command tries to start.
  var nextSeries: MessageIDSeries? { outlook.isKept ? nil : outlook.series }
}
