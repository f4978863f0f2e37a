import Catalog
import Failover
import Access
import TopicLog

/// The part of a topic that gives its region a ``SeriesMark`` before it stores what sets the region apart. Synchronous members
/// are used on the topic's loop.
package struct TopicMarks: Sendable {
  /// Present only in a namespace that has a series, or is about to.
  final class State {
    /// Nil once the region is marked.
    fileprivate var enrolment: SeriesEnrolment?
    fileprivate var notice: TurnRequest.MarkNotice?
    /// Whether the topic's policies leave out a region of the series.
    fileprivate var isPartial: Bool = false
  }

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  /// What a destination must have stored before it gets another entry from here.
  package var notice: TurnRequest.MarkNotice? { topic.markState?.notice }

  func policiesApplied() {
    let common: CommonPolicies = topic.sharedPolicies.value.common
    // Changes of a topic's policies can overtake each other, but the store's copy never goes back.
    guard common.isEnrolledInSeries || common.home?.series != nil || topic.markState != nil, !topic.name.isSystemTopic,
      let stored = topic.services.policies.cachedPolicies(for: topic.name.namespace),
      let series = stored.seriesEnrolment?.series ?? stored.home?.series?.id
    else { return topic.markState = nil }
    guard notice?.series != series else { return }
    let state: State = State()
    topic.markState = state
    if let mark = stored.seriesMark(inSeries: series, region: topic.localCluster) {
      return state.notice = TurnRequest.MarkNotice(mark, series: series)
    }
    state.enrolment = stored.seriesEnrolment
    state.isPartial =
      state.enrolment?.reason(publishingIn: topic.localCluster, to: topic.policies.plan.remoteClusters) != nil
    // The region that is left out loses its backlog.
    if state.isPartial, topic.localCounters.messages > 0, topic.log.totalEntries > 0 { note(.regionRemoved) }
  }

  // MARK: Marking

  /// Starts to mark the region. Later appends wait in order until that is durable.
  package func note(_ reason: SeriesMark.Reason) {
    guard let state = topic.markState, let enrolment = state.enrolment.take() else { return }
    let mark: SeriesMark = SeriesMark(reason, region: topic.localCluster, topic: topic.name)
    state.notice = TurnRequest.MarkNotice(mark, series: enrolment.series)
    topic.log.holdAppends { [store = topic.services.policies, namespace = topic.name.namespace] in
      try await store.markSeries(nil, of: namespace, mark)
    }
  }

  /// For what a destination will not get. One that is outside the series counts as marked anyway.
  package func note(_ reason: SeriesMark.Reason, towards region: String) {
    if topic.markState?.enrolment?.regions.contains(region) == true { note(reason) }
  }

  /// Returns when the region is durably marked. From any thread.
  package func save(_ reason: SeriesMark.Reason) async throws(BrokerError) {
    guard topic.services.policies.unmarkedSeries(of: topic.name.namespace) != nil else { return }
    do { try await topic.services.policies.markSeries(reason, by: topic.name) } catch {
      throw .notReady("Topic \(topic.name) could not record that its regions differ: \(error)")
    }
    await topic.perform { $0.marks.policiesApplied() }
  }

  // MARK: Entries

  /// For the messages of a client or of Apache Pulsar.
  func willStore(_ accepted: [PendingPublish], of run: PublishRun, isOfClient: Bool) {
    guard let state = topic.markState, let enrolment = state.enrolment, !accepted.isEmpty else { return }
    guard isOfClient else { return note(.pulsarMessage) }
    guard !state.isPartial else { return note(.partialMessage) }
    for pending in accepted where run.sends[Int(pending.indexInRun)].hasReplicateTo {
      guard let named = run.metadata(of: run.sends[Int(pending.indexInRun)]).replicateTo, !named.isEmpty else {
        continue
      }
      if let reason = enrolment.reason(publishingIn: topic.localCluster, to: named) { return note(reason) }
    }
  }

  /// For the first new entry of a stream's frame.
  func willStore(
    at position: Position, of origin: OriginKey, epoch: UInt32, isOvertaken: Bool, isTransactional: Bool, isHidden: Bool
  ) {
    guard let enrolment = topic.markState?.enrolment else { return }
    let home: NamespaceHome = topic.fence?.home ?? NamespaceHome()
    // The confirmation of a takeover finds a late commit, but only among the messages that its target lacked.
    func isLeftToConfirmation() -> Bool {
      if home.region == topic.localCluster { return home.takeover != nil }
      return !isOvertaken || !topic.epochStarts.starts.follow(position, of: origin, in: epoch)
    }
    let reason: SeriesMark.Reason? = enrolment.reason(
      receivingIn: topic.localCluster, from: origin.region, publishedIn: Int(epoch), isOvertaken: isOvertaken,
      isTransactional: isTransactional && (isHidden || isLeftToConfirmation()), under: home)
    if let reason { note(reason) }
  }

  // MARK: Turns

  /// In a sender, the value of ``TurnRequest/settledOrigins``.
  package func settledOrigins(of request: TurnRequest) -> [OwedEntries.Origin]? {
    guard let home = topic.fence?.home, let series = home.series, let start = request.start else { return nil }
    // A standby only writes the records of transactions, which no consumer sees.
    let isOfStandby: Bool = request.epoch == home.epoch && request.origin.region != home.region
    let isTrimmed: Bool =
      request.origin.region == topic.localCluster && topic.history.first(after: .earliest) ?? .latest > start.previous
    return start.watermarks.map(\.origin).filter {
      isOfStandby || isTrimmed || topic.order.admittedEpoch(of: OriginKey($0)) < series.firstEpoch
    }
  }

  /// In a destination, returns when the stream may have its turn. From any thread.
  package func willGrant(_ request: TurnRequest) async throws {
    let store: PolicyStore = topic.services.policies
    guard store.unmarkedSeries(of: topic.name.namespace) != nil || request.mark != nil else { return }
    // After an interrupted comparison, the sender may be enrolled in a later attempt, whose ID is higher.
    if let notice = request.mark, let own = store.unmarkedSeries(of: topic.name.namespace), own <= notice.series {
      try await store.markSeries(own, of: topic.name.namespace, notice.mark)
    }
    let lacksEntries: Bool = await topic.perform { topic in
      // A relay passes the mark on with these entries.
      policiesApplied()
      guard let enrolment = topic.markState?.enrolment, request.epoch > enrolment.epoch else { return false }
      return hasLostOwnEntries(before: request.start)
        || request.followsEntries(missingIn: topic.localCluster, watermarks: topic.order.copy.watermarks)
    }
    if lacksEntries { try await save(.missingMessages) }
  }

  /// As after a restore from an older copy of the region's disks. An empty log may only have been deleted as inactive.
  private func hasLostOwnEntries(before start: EpochStart?) -> Bool {
    let local: OwedEntries.Origin = .init(region: topic.localCluster, incarnation: topic.incarnation)
    let end: Position = topic.log.lastConfirmed
    return end > .earliest && start?.watermarks.contains { $0.origin == local && $0.last > end } == true
  }
}
