import Telemetry

extension PolicyStore {
  /// Enrols this region in a series that is about to start. A repeated call does not remove a mark.
  package func enrol(_ namespace: NamespaceName, inSeries id: Int64, regions: [String]) async throws {
    guard regions.count <= ReplicationQuorum.maximumRegions,
      regions.allSatisfy({ $0.utf8.count <= 255 && NamespaceName.isValidPart($0) })
    else {
      throw PolicyError(
        .badRequest, "Invalid series: expected at most \(ReplicationQuorum.maximumRegions) region names")
    }
    try await updateNamespace(namespace) { policies in
      // Nothing compares a region that enrols after the start.
      guard policies.seriesEnrolment?.series != id, policies.home?.series?.id != id else { return }
      policies.seriesEnrolment = SeriesEnrolment(
        series: id, regions: regions + [localCluster], epoch: policies.home?.epoch ?? 0)
    }
    logger.debug("enrolled in a series of message IDs", metadata: ["namespace": "\(namespace)", "series": "\(id)"])
  }

  /// The series in which this region is enrolled and has no mark, as far as this broker knows.
  package func unmarkedSeries(of namespace: NamespaceName) -> Int64? {
    cachedPolicies(for: namespace)?.seriesEnrolment.flatMap { $0.mark == nil ? $0.series : nil }
  }

  /// Returns when this region durably counts as marked. It reads and writes nothing outside a series.
  package func markSeries(_ reason: SeriesMark.Reason, by topic: TopicName) async throws {
    guard topic.isPersistent, unmarkedSeries(of: topic.namespace) != nil, !topic.isSystemTopic else { return }
    try await markSeries(nil, of: topic.namespace, SeriesMark(reason, region: localCluster, topic: topic))
  }

  /// - Parameter id: the series that the mark applies to; nil for whichever the region is enrolled in.
  package func markSeries(_ id: Int64?, of namespace: NamespaceName, _ mark: SeriesMark) async throws {
    func isNeeded(_ policies: NamespacePolicies) -> Bool {
      policies.seriesEnrolment.map { $0.mark == nil && $0.series == id ?? $0.series } ?? false
    }
    guard isNeeded(try await policies(for: namespace)) else { return }
    var isNew: Bool = false
    try await updateNamespace(namespace) { policies in
      isNew = isNeeded(policies)
      if isNew { policies.seriesEnrolment?.mark = mark }
    }
    guard isNew else { return }
    logger.warning(
      "a failover to this region will change message IDs", metadata: ["namespace": "\(namespace)", "reason": "\(mark)"])
  }
}
