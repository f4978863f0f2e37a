import Catalog
import Inputs
import MeshHealth
import MeshOperations

/// A planned `meridian replication enable`. It prints nothing, because the console runs it too.
package struct EnableRun: Sendable {
  package let plan: ReplicationEnabler.Plan
  private let namespace: NamespaceName
  private let admins: [RegionAdmin]
  private let subscriptions: Bool
  private let layout: TableLayout

  private var joiner: RegionJoiner { RegionJoiner(regions: admins, namespaces: [namespace], relay: plan.relay) }

  /// Changes nothing.
  package init(
    _ namespace: NamespaceName, in admins: [RegionAdmin], from source: String?,
    retention: (minutes: Int64, mebibytes: Int64?)?, subscriptions: Bool, relays: Bool = false,
    startAt: ReplicationStartPoint? = nil, layout: TableLayout = TableLayout()
  ) async throws {
    (self.namespace, self.admins, self.subscriptions, self.layout) = (namespace, admins, subscriptions, layout)
    do {
      plan = try await ReplicationEnabler(regions: admins, namespace: namespace, startAt: startAt)
        .plan(from: source, retention: retention, subscriptions: subscriptions, relays: relays)
    } catch let conflict as ReplicationEnabler.Conflict {
      let remedy: String = "Nothing was changed. Add --from REGION to give all regions the values of that region."
      throw CommandFailure(
        lines: ["the regions have different policies for \(namespace)"] + conflict.differences.lines(layout) + [remedy])
    }
  }

  /// What the operator should read before the changes.
  package var notices: [String] {
    var lines: [String] = []
    for (region, authority) in plan.join.authorities where plan.join.linkChanges.contains(where: plan.changes.shows) {
      lines.append("CA of \(region): \(authority.subject.shown), SHA-256 \(authority.fingerprint)")
    }
    if let source = plan.source, !plan.differences.isEmpty {
      lines +=
        ["All regions get the values of \(source):"] + plan.differences.lines(layout.indented(by: 2)).map { "  \($0)" }
    }
    return lines + plan.notes.map { "Note: \($0)" }
  }

  package func apply(progress: (RegionChange) -> Void) async throws {
    try await admins.apply(plan.changes, progress: progress)
  }

  /// Returns the result of the command.
  package func awaitLinks() async throws -> [String] {
    var faults: [String] = try await joiner.checkLinks(withNamespaces: true)
    if faults.isEmpty { faults = try await joiner.awaitLinks() }
    guard faults.isEmpty else {
      let remedy: String =
        "The changes were kept. Replication starts when the links are up; `meridian join` sets their addresses."
      throw CommandFailure(lines: faults + [remedy])
    }
    var lines: [String] = [
      "\(namespace) is replicated between \(admins.map(\.name).joined(separator: ", ")), with policy sync."
    ]
    if let relay = plan.relay { lines.append("Relays are on, over these links: \(relay.linkList).") }
    if subscriptions {
      lines.append("All of its durable subscriptions are replicated; `meridian lag --subs` shows their state.")
    }
    return lines
  }

  package func retentionNotes() async -> [String] { await joiner.retentionNotices().map { "Note: \($0)" } }
}
