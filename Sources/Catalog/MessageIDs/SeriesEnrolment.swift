/// A region's part in a ``MessageIDSeries``, and the rules for what marks it. A value without I/O.
///
/// Regions enrol before they are compared, so a difference is either found or marked. The enrolment never leaves the region's
/// metadata: a new, rebuilt or restored region has none, and counts as marked.
package struct SeriesEnrolment: Codable, Hashable, Sendable {
  /// The ``MessageIDSeries/id``.
  package let series: Int64
  /// All regions that were compared, including this one.
  package let regions: [String]
  /// The failover epoch at the time. The series begins in a later one.
  package let epoch: Int
  /// Only an enrolment in another series removes it.
  package var mark: SeriesMark?

  package init(series: Int64, regions: [String], epoch: Int) {
    (self.series, self.regions, self.epoch) = (series, Set(regions).sorted(), epoch)
  }

  /// Judges a message that is published in `local`.
  package func reason(publishingIn local: String, to destinations: some Collection<String>) -> SeriesMark.Reason? {
    regions.allSatisfy { $0 == local || destinations.contains($0) } ? nil : .partialMessage
  }

  /// Judges a message that `local` receives from another Meridian region.
  ///
  /// - Parameter isOvertaken: whether the log already has entries of a later epoch.
  /// - Parameter isTransactional: such a late message usually stays hidden. The confirmation of the takeover finds the others.
  package func reason(
    receivingIn local: String, from origin: String, publishedIn published: Int, isOvertaken: Bool,
    isTransactional: Bool = false, under home: NamespaceHome
  ) -> SeriesMark.Reason? {
    guard regions.contains(origin) else { return .foreignMessage }
    guard let current = home.series, current.id == series, !isTransactional else { return nil }
    if isOvertaken || home.region == local && published < home.epoch { return .lateMessage }
    if published < current.firstEpoch { return .foreignMessage }
    return published == home.epoch && origin != home.region ? .foreignMessage : nil
  }

  /// The enrolment to store with a change of the namespace's record; nil once its series has ended or has failed to start.
  func following(_ old: NamespacePolicies, to new: NamespacePolicies, in local: String) -> SeriesEnrolment? {
    if let home = new.home, home.epoch > epoch, home.series?.id != series { return nil }
    if old.home?.messageIDs == .shared, new.home?.messageIDs == .local { return nil }
    var next: SeriesEnrolment = self
    next.mark = mark ?? reason(changing: old, to: new, in: local).map { SeriesMark($0, region: local) }
    // The active region will show refilled messages with higher IDs, and may publish nothing that would carry its mark.
    if let order = new.refill, order.purpose == .refill, order.region == new.home?.region {
      next.mark = SeriesMark(.refill, region: order.region)
    }
    return next
  }

  /// A namespace's stored record without its enrolment, because a restore would undo later marks. Nil for any other record.
  package static func removed(from bytes: [UInt8], at key: String) throws -> [UInt8]? {
    // A damaged record is backed up as it is.
    guard case .namespace? = PolicyKey(path: key),
      var policies = try? PolicyJSON.decodeStored(NamespacePolicies.self, from: bytes, at: key),
      policies.seriesEnrolment != nil
    else { return nil }
    policies.seriesEnrolment = nil
    return try PolicyJSON.encodeStored(policies)
  }

  private func reason(changing old: NamespacePolicies, to new: NamespacePolicies, in local: String) -> SeriesMark
    .Reason?
  {
    if let was = old.home, let now = new.home, was.epoch == now.epoch,
      (was.sinceMs, was.region) != (now.sinceMs, now.region)
    {
      return .rivalActivation
    }
    if new.refill?.purpose == .refill, new.refill?.region == local { return .refill }
    if new.copyRecord?.hasGoneBack == true, old.copyRecord?.hasGoneBack != true { return .restore }
    if new.restore != nil, new.restore?.stage != .reserving { return .restore }
    if old.replicateSubscriptions == true, new.replicateSubscriptions != true { return .unreplicatedSubscription }
    let removed: Set<String> = Set(old.replicationClusters).subtracting(new.replicationClusters)
    return removed.isDisjoint(with: regions) ? nil : .regionRemoved
  }
}

extension NamespacePolicies {
  /// The mark of the region that stores these policies; nil if it has none, or if there is no series.
  package func seriesMark(in local: String) -> SeriesMark? {
    self.home?.series.flatMap { seriesMark(inSeries: $0.id, region: local) }
  }

  /// The same for a series that may not have started yet.
  package func seriesMark(inSeries id: Int64, region local: String) -> SeriesMark? {
    guard let enrolment = self.seriesEnrolment, enrolment.series == id else {
      return SeriesMark(.notEnrolled, region: local)
    }
    return enrolment.mark
  }
}
