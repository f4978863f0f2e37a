import Catalog
import Statistics

/// A pause, and the region that has it.
package struct PauseFinding: Hashable, Sendable {
  package let region: String
  package let pause: ReplicationPause

  /// Each pause of a region once, although several links may list it.
  package static func all(on links: [LinkLag], from region: String, namespace: String? = nil) -> [PauseFinding] {
    var seen: Set<ReplicationPause.Scope> = []
    return links.flatMap { $0.pauses ?? [] }.filter {
      (namespace == nil || $0.scope.isWholeLink || $0.scope.namespace?.description == namespace)
        && seen.insert($0.scope).inserted
    }.map { PauseFinding(region: region, pause: $0) }
  }

  static func lines(in lag: MeshLag, atMost limit: Int) -> [String] {
    let links: [MeshLag.Link] = lag.relevantLinks.filter(\.isCurrent)
    let all: [PauseFinding] = Set(links.map(\.from)).sorted().flatMap { region in
      Self.all(on: links.filter { $0.from == region }.map(\.lag), from: region, namespace: lag.namespace)
    }
    return all.prefix(limit).flatMap {
      ["PAUSED: in \($0.region), \($0.pause.summary).", $0.pause.remedy(in: $0.region)]
    }
      + (all.count > limit ? ["and \(all.count - limit) more; `meridian replication pauses` lists them"] : [])
  }

  var finding: DoctorRow {
    DoctorRow(of: region, check: "replication pause", notice: pause.summary, hint: pause.remedy(in: region))
  }
}
