import Catalog
import EventLoops
import MeshHealth
import Verification

/// Compares the schemas of a failover's target with those of the other regions.
enum SchemaCheck {
  static func check(_ plan: FailoverInspection) async throws -> [PlanCheck] {
    // The target is read last, so that a version that is registered meanwhile does not look missing.
    let lists: [[SchemaSummary]?] = try await plan.sources.concurrentMap {
      try await summaries(of: plan.namespace, in: $0)
    }
    let target: String = plan.target.name
    guard let own = try await summaries(of: plan.namespace, in: plan.target) else {
      return [unsupported(target, known: lists.flatMap { $0 ?? [] }, plan)]
    }
    var readiness: Readiness = Readiness(plan.namespace, to: target)
    readiness.schemas = SchemaDifference.all(in: target, topics: own, others: lists.flatMap { $0 ?? [] })
    let findings: [Finding] = readiness.findings
    let older: [PlanCheck] = zip(plan.sources, lists).filter { $1 == nil }.map {
      unsupported($0.0.name, known: own, plan)
    }
    let lost: [PlanCheck] = plan.survey.unreachable.keys.sorted().map {
      .unchecked("the schemas of \($0)", because: "the region did not answer")
    }
    return [.checked(older.isEmpty && lost.isEmpty ? "schemas" : "the schemas of \(target)", findings)] + older + lost
  }

  /// Such a region numbers its versions by itself.
  private static func unsupported(_ region: String, known: [SchemaSummary], _ plan: FailoverInspection) -> PlanCheck {
    let topics: [String] = Set(known.map(\.topic)).sorted().map(\.description)
    let warning: Finding = plan.finding(
      .schemas, .warning, "\(region) may number the schemas of these topics differently", items: topics,
      remedy: "Their clients could use the wrong schema after a move. Upgrade \(region) first.")
    return .unchecked(
      "the schemas of \(region)", because: "its release does not report them", topics.isEmpty ? [] : [warning])
  }

  /// Nil if the region's release has no such list.
  private static func summaries(of namespace: NamespaceName, in region: FailoverRegion) async throws -> [SchemaSummary]?
  {
    let path: String = AdminPath.meridian(["namespaces", namespace.tenant, namespace.localName, "schemas"])
    var all: [SchemaSummary] = []
    while true {
      try Task.checkCancellation()
      let query: [String: String] = all.last.map { ["after": $0.topic.localName] } ?? [:]
      guard let page: [SchemaSummary] = try await region.client.find(path, query: query) else { return nil }
      guard !page.isEmpty else { return all }
      all += page
    }
  }
}
