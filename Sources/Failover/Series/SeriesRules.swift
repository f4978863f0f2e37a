import Catalog

/// Decides whether a failover continues a series of message IDs, and where a new one can start. A value without I/O.
package struct SeriesRules: Sendable {
  /// A start must leave this many epochs for failovers.
  private static let spareEpochs: Int = 64

  private let home: NamespaceHome
  let choice: MessageIDChoice

  /// - Parameter choice: nil keeps the stored one.
  package init(_ home: NamespaceHome, choice: MessageIDChoice? = nil) {
    (self.home, self.choice) = (home, choice ?? home.messageIDs)
  }

  /// `kept` if the record has a series, and otherwise why it has none.
  package var present: MessageIDOutlook {
    guard choice == .shared else { return .renumbered(.notChosen) }
    if let series = home.series { return .kept(series) }
    return .renumbered(home.sharedIDs?.setback ?? RenumberingReason(.noSeries, "the regions do not share IDs yet"))
  }

  // MARK: Continuing

  /// The outlook of a failover to `region` that starts no series.
  /// - Parameters:
  ///   - standing: the region's mark.
  ///   - unreachable: the regions that a command cannot ask. Voters know every epoch without them.
  package func outlook(in region: String, standing: SeriesMark?, unreachable: Set<String> = []) -> MessageIDOutlook {
    guard case .kept(let series) = present else { return present }
    if let setback = home.sharedIDs?.setback { return .renumbered(setback) }
    if let standing { return .renumbered(RenumberingReason(standing)) }
    guard series.covers(home.epoch + 1) else {
      return .renumbered(
        RenumberingReason(.exhausted, "history with local IDs allows no further failover with shared IDs"))
    }
    guard !home.awaitsConfirmation else {
      let lost: String = (home.takeover?.regions ?? []).joined(separator: ", ")
      return .renumbered(RenumberingReason(.unconfirmed, "it is not known yet what the last failover left in \(lost)"))
    }
    guard let rival = possibleRival(of: region, among: unreachable) else { return .kept(series) }
    return .renumbered(RenumberingReason(.unknownEpoch, "region \(rival) does not answer, and may have become active"))
  }

  /// The same from the regions' answers. The active region's mark counts too, because it travels only with later entries.
  func outlook(in region: String, states: [String: FailoverState], unreachable: Set<String> = []) -> MessageIDOutlook {
    let informed: [String: FailoverState] = states.filter { $0.value.home.series == home.series }
    let passedOn: SeriesMark? = informed.keys.sorted().compactMap { informed[$0]?.seriesMark }.first {
      $0.region == home.region
    }
    let ofActive: SeriesMark? = home.region.flatMap { informed[$0]?.seriesMark } ?? passedOn
    let mark: SeriesMark? = informed[region]?.seriesMark ?? ofActive
    let result: MessageIDOutlook = outlook(in: region, standing: mark, unreachable: unreachable)
    guard result.isKept, informed[region] == nil else { return result }
    return .renumbered(RenumberingReason(.unchecked, "region \(region) has not confirmed that it shares the IDs"))
  }

  /// Consumers may have acknowledged the local IDs of an epoch that no reachable region has heard of.
  private func possibleRival(of target: String, among unreachable: Set<String>) -> String? {
    if home.mayHaveEnded(in: unreachable) { return home.transition?.to }
    guard let active = home.region, unreachable.contains(active) else { return nil }
    return unreachable.subtracting([active, target]).min()
  }

  // MARK: Starting

  /// Why the regions need not even be compared; nil if they should be.
  static func obstacleToStart(in survey: FailoverSurvey) -> RenumberingReason? {
    if let region = survey.unreachable.keys.min() {
      return RenumberingReason(.unchecked, "region \(region) does not answer")
    }
    if let region = survey.home.heldRegions.first {
      return RenumberingReason(.differentMessages, "messages of region \(region) are held")
    }
    if let cluster = survey.states.values.flatMap(\.pulsarClusters).min() {
      return RenumberingReason(.unsupported, "cluster \(cluster) runs Apache Pulsar")
    }
    return survey.memberWithoutSeries.map { RenumberingReason(.unsupported, "\($0) runs an earlier release") }
  }

  /// The series that a planned activation of `region` can start. All of its IDs lie above those that clients have had.
  package func series(id: Int64, in region: String, _ findings: SeriesFindings)
    -> Result<MessageIDSeries, RenumberingReason>
  {
    if let difference = findings.difference { return .failure(RenumberingReason(difference)) }
    let highest: Int = max(home.epoch, findings.highestLevel)
    let step: Int = 1 + (findings.needsLocalHistory ? MessageIDSeries.reservedEpochs : 0)
    guard highest - home.epoch <= home.epochsLeft - step - Self.spareEpochs else {
      return .failure(RenumberingReason(.fewEpochs, "too few failover epochs are left"))
    }
    return .success(
      MessageIDSeries(
        id: id, firstEpoch: highest + step, firstRegion: region, hasLocalHistory: findings.needsLocalHistory))
  }

  /// Why a planned series must not start, according to the comparison after the drain; nil if it may.
  package static func obstacle(to series: MessageIDSeries, after findings: SeriesFindings) -> RenumberingReason? {
    if let difference = findings.difference { return RenumberingReason(difference) }
    if findings.needsLocalHistory, !series.hasLocalHistory {
      return RenumberingReason(.unchecked, "another region began to publish while the regions were compared")
    }
    guard findings.highestLevel >= series.historyEpoch(in: series.firstEpoch) else { return nil }
    return RenumberingReason(.unchecked, "a consumer got higher IDs while the regions were compared")
  }

  // MARK: The next record

  /// Completes an activation that follows the record. One that skips an epoch gets no series, whatever the outlook.
  package func applying(_ outlook: MessageIDOutlook, to activation: NamespaceHome) -> NamespaceHome {
    var next: NamespaceHome = activation
    var shared: SharedMessageIDs = SharedMessageIDs()
    shared.skippedEpochs = activation.sharedIDs?.skippedEpochs
    let isNext: Bool = activation.epoch == home.epoch + 1
    switch outlook {
    case .kept(let series) where isNext: shared.series = series
    case .starts(let series, _) where isNext && activation.takeover == nil && choice == .shared:
      next.epoch = series.firstEpoch
      (shared.series, shared.skippedEpochs) = (series, series.firstEpoch - activation.epoch)
    case .kept, .starts: shared.setback = RenumberingReason(.unknownEpoch, "a failover was interrupted")
    case .renumbered(let reason): shared.setback = reason.inRetrospect
    }
    next.sharedIDs = choice == .shared ? shared : nil
    return next
  }
}

extension RenumberingReason {
  init(_ difference: RegionDifference) {
    let kind: Kind =
      switch difference.kind {
      case .unchecked: .unchecked
      case .messages, .localMessages, .unreplicatedTopic: .differentMessages
      case .unreplicatedSubscription: .unreplicatedSubscription
      case .marked: .marked
      case .lateMessages, .lateSubscription: .leftBehind
      }
    self.init(kind, difference.text)
  }

  /// Once the series has ended, waiting for a confirmation no longer helps.
  var inRetrospect: RenumberingReason {
    guard kind == .unconfirmed else { return self }
    return RenumberingReason(.noSeries, "a failover began before it was known what the one before had left behind")
  }
}

extension FailoverSurvey {
  /// The outlook of a forced or automatic failover to `region`. A planned one may start a series instead of renumbering.
  package func messageIDOutlook(in region: String, choice: MessageIDChoice? = nil) -> MessageIDOutlook {
    SeriesRules(home, choice: choice)
      .outlook(in: region, states: states, unreachable: electedRegion == nil ? Set(unreachable.keys) : [])
  }

  /// A region or a witness whose release does not know series.
  var memberWithoutSeries: String? { states.flatMap { $0.value.votersWithoutSeries ?? [$0.key] }.min() }

  /// Whether a failover to `target` would leave the clients where they are.
  func isSettled(in target: String) -> Bool {
    guard let electedRegion else { return home.region == target && !home.mayHaveEnded(in: Set(unreachable.keys)) }
    return home.region == target && electedRegion == target && electedTarget == nil
  }
}
