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
    let present: [TopicName: [SchemaSummary]] = Dictionary(grouping: own, by: \.topic)
    let others: [TopicName: [SchemaSummary]] = Dictionary(grouping: lists.flatMap { $0 ?? [] }, by: \.topic)
    let differences: [SchemaDifference] = Set(present.keys).union(others.keys).sorted().flatMap {
      SchemaDifference.all(in: target, present[$0]?.first ?? SchemaSummary(topic: $0), others: others[$0] ?? [])
    }
    let rules: [(kind: SchemaDifference.Kind, severity: Finding.Severity, text: String, remedy: String)] = [
      (
        .conflicting, .critical, "\(target) uses the schema versions of these topics for other schemas",
        "Check the link, and make the schemas compatible: see docs/concepts/schemas.md#conflicts"
      ),
      (
        .missing, .warning, "\(target) lacks schema versions of these topics",
        "A planned failover sends them, unless they are incompatible: see docs/concepts/schemas.md#conflicts"
      ),
      (
        .translated, .warning, "the regions numbered the schemas of these topics differently",
        "Restart their Java and Go producers if they are older than the conflict, or their waiting messages are refused."
      ),
    ]
    let findings: [Finding] = rules.compactMap { rule in
      let items: [String] = differences.filter { $0.kind == rule.kind }.map(\.description)
      return items.isEmpty ? nil : plan.finding(.schemas, rule.severity, rule.text, items: items, remedy: rule.remedy)
    }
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
