import Catalog
import Statistics

/// An operator's confirmation that the gaps which one namespace had on one link may stay.
package struct AcceptedGaps: Codable, Sendable, Equatable {
  /// The source of the link.
  package let origin: OriginID
  package let to: String
  /// The gaps as the operator saw them.
  package let gaps: GapTally
  package var acceptedAtMs: Int64?
  package var acceptedBy: String?

  /// A later acceptance with the same key replaces this one.
  package var key: String { "\(origin.region)/\(to)/\(gaps.namespace ?? "*")" }

  func isNewer(than other: AcceptedGaps) -> Bool { (acceptedAtMs ?? 0, key) > (other.acceptedAtMs ?? 0, other.key) }

  package var isValid: Bool {
    [origin.region, to].allSatisfy(NamespaceName.isValidPart) && origin.region != to && gaps.unintended > 0
      && gaps.namespace.map { (try? NamespaceName($0)) != nil } != false
  }

  package var summary: String {
    "\(Humanize.counted(gaps.unintended, "gap")) in \(gaps.namespace ?? "unlisted namespaces") on link \(origin.region):\(to)"
  }
}

extension RegionStatus {
  /// Marks the gaps that this region or their destination has accepted. A third region has no say.
  package mutating func markAcceptedGaps(others: [RegionStatus]) {
    for (index, link) in report.links.enumerated() where link.gaps > 0 {
      let ends: [RegionStatus] = [self] + others.filter { $0.region == link.to }
      let records: [AcceptedGaps] = ends.flatMap { $0.acceptedGaps ?? [] }.filter {
        $0.origin == origin && $0.to == link.to
      }
      let accepted: [String?: [GapTally]] = Dictionary(grouping: records.map(\.gaps), by: \.namespace)
      report.links[index].gapsByNamespace = link.gapTallies.map { tally in
        var marked: GapTally = tally
        if accepted[tally.namespace]?.contains(where: { $0.covers(tally) }) == true { marked.isAccepted = true }
        return marked
      }
    }
  }
}

extension MeshView {
  /// Why gaps cannot be accepted.
  package struct GapRefusal: Error, CustomStringConvertible {
    package let description: String
  }

  /// What to store to accept the gaps of a link, or of one namespace on it. Empty if all are accepted already.
  package func acceptances(on name: LinkName, namespace: String?) throws(GapRefusal) -> [AcceptedGaps] {
    guard let source = members.compactMap(\.status).first(where: { $0.region == name.from }) else {
      throw GapRefusal(description: "there is no report from region \(name.from); see `meridian lag`")
    }
    guard let link = source.report.links.first(where: { $0.to == name.to }) else {
      throw GapRefusal(description: "there is no link \(name); see `meridian lag`")
    }
    let all: [GapTally] = link.gapTallies
    let chosen: [GapTally] = all.filter { namespace == nil || $0.namespace == namespace }
    if !chosen.contains(where: \.isOpen), all.contains(where: { $0.namespace == nil && $0.isOpen }) {
      throw GapRefusal(
        description: "the report of \(name.from) does not give the namespace of every gap; omit --namespace")
    }
    guard !chosen.isEmpty else {
      throw GapRefusal(
        description: "no gap is reported on link \(name)\(namespace.map { " in \($0)" } ?? ""); see `meridian lag`")
    }
    return chosen.filter(\.isOpen).map { AcceptedGaps(origin: source.origin, to: name.to, gaps: $0) }
  }
}
