import Catalog

/// A destination's records of the gaps in one namespace and origin that no command caused. They outlast the origin.
package struct InboundGaps: Codable, Sendable, Equatable {
  /// The destination itself, for a hole in the history that a refill returned, or a topic that was deleted only there.
  package let from: String
  package var gaps: GapTally
  /// The oldest record.
  package let example: TopicGap?

  /// Reads the properties of a topic's progress cursor.
  package static func all(of topic: TopicName, in properties: [String: Int64]) -> [InboundGaps] {
    ReplicationGaps.regions(in: properties).filter(NamespaceName.isValidPart).compactMap { region in
      let stored: ReplicationGaps = ReplicationGaps(properties: properties, region: region)
      let tally: GapTally = stored.tally(in: topic.namespace.description)
      let oldest: ReplicationGap? = stored.records.first { !$0.isIntended }
      guard tally.isOpen else { return nil }
      return InboundGaps(from: region, gaps: tally, example: oldest.map { TopicGap(topic: topic.description, gap: $0) })
    }
  }

  /// One element for each origin and namespace; nil if there are none.
  package static func uniting(_ parts: [InboundGaps]) -> [InboundGaps]? {
    let groups: [String: [InboundGaps]] = Dictionary(grouping: parts) { "\($0.from)/\($0.gaps.namespace ?? "")" }
    let sums: [InboundGaps] = groups.sorted { $0.key < $1.key }.map { _, group in
      InboundGaps(
        from: group[0].from, gaps: GapTally.sum(of: group.map(\.gaps), as: group[0].gaps.namespace),
        example: group.compactMap(\.example).min { ($0.gap.recordedAtMs, $0.topic) < ($1.gap.recordedAtMs, $1.topic) })
    }
    return sums.isEmpty ? nil : sums
  }
}

extension InboundGaps {
  package init(_ gap: ReplicationGap, of topic: TopicName, from region: String) {
    self.init(
      from: region, gaps: GapTally(namespace: topic.namespace.description, records: [gap]),
      example: TopicGap(topic: topic.description, gap: gap))
  }
}
