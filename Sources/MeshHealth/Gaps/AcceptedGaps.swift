import Catalog
import Statistics

/// An operator's confirmation that the gaps which one namespace had on one link may stay.
package struct AcceptedGaps: Codable, Sendable, Equatable {
  /// The source of the link. Its incarnation is 0 for inbound gaps, whose records have none.
  package let origin: OriginID
  package let to: String
  /// The gaps as the operator saw them.
  package let gaps: GapTally
  /// True if the destination reported them.
  var isInbound: Bool?
  package var acceptedAtMs: Int64?
  package var acceptedBy: String?

  /// A later acceptance with the same key replaces this one.
  package var key: String { "\(origin.region)/\(to)/\(gaps.namespace ?? "*")\(isInbound == true ? "/inbound" : "")" }

  var reporter: String { isInbound == true ? to : origin.region }

  func isNewer(than other: AcceptedGaps) -> Bool { (acceptedAtMs ?? 0, key) > (other.acceptedAtMs ?? 0, other.key) }

  package var isValid: Bool {
    [origin.region, to].allSatisfy(NamespaceName.isValidPart) && (origin.region != to || isInbound == true)
      && gaps.unintended > 0
      && gaps.namespace.map { (try? NamespaceName($0)) != nil } != false
  }

  package var summary: String {
    "\(Humanize.counted(gaps.unintended, "gap")) in \(gaps.namespace ?? "unlisted namespaces") on link \(origin.region):\(to)"
      + (isInbound == true ? ", as recorded in \(to)" : "")
  }
}

extension RegionStatus {
  /// Marks the gaps that an end of their link has accepted. A third region has no say.
  package mutating func markAcceptedGaps(others: [RegionStatus]) {
    let records: [AcceptedGaps] = ([self] + others).flatMap { status in
      (status.acceptedGaps ?? []).filter { $0.origin.region == status.region || $0.to == status.region }
    }
    let byNamespace: [String?: [AcceptedGaps]] = Dictionary(grouping: records, by: \.gaps.namespace)
    func marking(_ tally: GapTally, where applies: (AcceptedGaps) -> Bool) -> GapTally {
      var marked: GapTally = tally
      for record in byNamespace[tally.namespace] ?? [] where applies(record) && record.gaps.covers(tally) {
        marked.isAccepted = true
      }
      return marked
    }
    let own: OriginID = origin
    for (index, link) in report.links.enumerated() where link.gaps > 0 {
      report.links[index].gapsByNamespace = link.gapTallies.map { tally in
        marking(tally) {
          $0.to == link.to && ($0.isInbound == true ? $0.origin.region == own.region : $0.origin == own)
        }
      }
    }
    for (index, inbound) in (inboundGaps ?? []).enumerated() {
      inboundGaps?[index].gaps = marking(inbound.gaps) { $0.origin.region == inbound.from && $0.to == own.region }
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
    let source: RegionStatus? = members.compactMap(\.status).first { $0.region == name.from }
    var all: [AcceptedGaps] = DestinationGaps.all(in: members).filter { $0.from == name.from && $0.to == name.to }.map {
      AcceptedGaps(origin: OriginID(region: name.from, incarnation: 0), to: name.to, gaps: $0.gaps, isInbound: true)
    }
    if let source, let link = source.report.links.first(where: { $0.to == name.to }) {
      all += link.gapTallies.map { AcceptedGaps(origin: source.origin, to: name.to, gaps: $0) }
    } else if all.isEmpty {
      let missing: String = source == nil ? "report from region \(name.from)" : "link \(name)"
      throw GapRefusal(description: "there is no \(missing); see `meridian lag`")
    }
    let chosen: [AcceptedGaps] = all.filter { namespace == nil || $0.gaps.namespace == namespace }
    if !chosen.contains(where: \.gaps.isOpen), all.contains(where: { $0.gaps.namespace == nil && $0.gaps.isOpen }) {
      throw GapRefusal(
        description: "the report of \(name.from) does not give the namespace of every gap; omit --namespace")
    }
    guard !chosen.isEmpty else {
      throw GapRefusal(
        description: "no gap is reported on link \(name)\(namespace.map { " in \($0)" } ?? ""); see `meridian lag`")
    }
    return chosen.filter(\.gaps.isOpen)
  }
}
