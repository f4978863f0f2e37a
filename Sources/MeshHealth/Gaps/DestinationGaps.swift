import Statistics

/// Gaps that a destination has recorded and that their origin does not report, because it was lost or never learned of them.
struct DestinationGaps: Encodable, Sendable, Equatable {
  let from: String
  let to: String
  let isCurrent: Bool
  let gaps: GapTally
  let example: TopicGap?

  var link: LinkName { LinkName(from: from, to: to) }

  static func all(in members: [MeshView.Member]) -> [DestinationGaps] {
    members.flatMap { member in
      (member.status?.inboundGaps ?? []).map {
        DestinationGaps(
          from: $0.from, to: member.region.name, isCurrent: member.region.isCurrent, gaps: $0.gaps, example: $0.example)
      }
    }
  }
}

extension RegionStatus {
  /// Both ends record most gaps. Leaves those to the links of `sources`.
  package mutating func removeInboundGaps(reportedBy sources: [RegionStatus]) {
    guard var rest = inboundGaps else { return }
    for source in sources {
      let tallies: [GapTally] = source.report.links.first { $0.to == region }?.gapTallies ?? []
      let reported: [String?: [GapTally]] = Dictionary(grouping: tallies, by: \.namespace)
      rest.removeAll { $0.from == source.region && reported[$0.gaps.namespace]?.first?.covers($0.gaps) == true }
    }
    inboundGaps = rest.isEmpty ? nil : rest
  }
}
