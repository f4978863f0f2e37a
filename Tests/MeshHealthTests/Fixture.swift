import Statistics

@testable import MeshHealth

/// Healthy regions that replicate the namespace `a/b`.
enum Fixture {
  static let us = OriginID(region: "us", incarnation: 1)

  static func status(_ region: String, incarnation: UInt64 = 1, to: [String] = [], atMs: Int64 = 100_000)
    -> RegionStatus
  {
    let links = to.map { name in
      var link = LinkLag(to: name, state: .ok, reason: "", sinceMs: 0, connected: true)
      (link.behindSeconds, link.behindMessages, link.behindBytes) = (0, 0, 0)
      return link
    }
    let lags = to.map {
      NamespaceLag(
        namespace: "a/b", to: $0, behindSeconds: 0, behindMessages: 0, behindBytes: 0, worstTopic: nil,
        phase: .streaming, reason: "", topics: 1, blockedTopics: 0)
    }
    var status = RegionStatus(
      report: LagReport(region: region, incarnation: incarnation, asOfMs: atMs, links: links, namespaces: lags))
    var state = NamespaceState(namespace: "a/b")
    (state.destinations, state.hasRetention) = (to, true)
    (status.namespaces, status.isComplete) = ([state], true)
    return status
  }

  /// What a region holds of `us`, whose entry N was stored at 100 + N seconds.
  static func holding(_ state: OriginHolding.State, entry: Int64, missing: [String: UInt64]? = nil) -> OriginHolding {
    var mark = OriginHolding.Mark(
      topic: "persistent://a/b/t", ledger: 1, entry: entry, storedAtMs: 100_000 + entry * 1000)
    mark.missing = missing
    var holding = OriginHolding(origin: us, state: state)
    holding.newestMs = mark.storedAtMs
    if state == .live { holding.otherNamespaces = ["a/b"] } else { holding.marks = [mark] }
    return holding
  }

  static func answer(_ local: RegionStatus, relaying others: [(RegionStatus, ageMs: Int64)] = []) -> MeshView.Answer {
    var reports = MeshReports(local: local)
    reports.others = others.map { RelayedStatus(status: $0.0, ageMs: $0.ageMs, via: $0.0.region) }
    return MeshView.Answer(name: nil, adminURL: "http://\(local.region)", reports: reports)
  }

  static func view(_ local: RegionStatus, relaying others: [(RegionStatus, ageMs: Int64)] = []) -> MeshView {
    MeshView([answer(local, relaying: others)])
  }
}
