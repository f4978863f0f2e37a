import Catalog
import Commands
import MeshHealth
import MeshOperations
import Statistics

/// `meridian replication status`.
struct ReplicationStatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show where a namespace is replicated, and whether its policies match across regions.",
    discussion: """
      Shows, for each region, its destinations, its policy sync, its retention, its
      unreplicated messages, and which subscriptions it replicates.
      It then lists pauses, relay paths, shared credentials, local overrides and
      policies that differ.
      The exit code does not depend on what is found; use `meridian lag` as a check.

      Example: meridian replication status acme/orders
      """)

  @Argument(help: "Namespace, as tenant/namespace (default: all replicated namespaces of the first region).")
  var namespace: NamespaceArgument?
  @Flag(help: "Print JSON.") var json = false
  @OptionGroup var mesh: MeshOptions
  @OptionGroup var tables: TableOptions = TableOptions(Self.table, [PolicyComparison.Difference].table)

  private static let table: Table = Table(
    "REGION", "REPLICATES TO", "POLICY SYNC", "RETENTION", "UNREPLICATED", "SUBSCRIPTIONS")

  func run() async throws {
    ProgressLine.begin("Asking the regions", json: json)
    var directory: RegionSet = try mesh.regionSet()
    var namespaces = try namespace.map { [try NamespaceName($0.name)] }
    if namespaces == nil { namespaces = try await directory.first { _ in true }?.replicatedNamespaces() }
    var all: [ReplicationStatus] = []
    for namespace in namespaces ?? [] {
      ProgressLine.update(all.count, of: namespaces?.count ?? 0, "namespaces")
      let (admins, unavailable) = try await directory.regions(of: namespace)
      all.append(try await ReplicationStatus(of: namespace, in: admins, unavailable: unavailable))
    }
    if json { return try namespace == nil ? JSONOutput.print(all) : JSONOutput.print(all[0]) }
    Output.lines(all.isEmpty ? ["No namespace is replicated."] : Array(all.map(lines).joined(separator: [""])))
  }

  private func lines(of status: ReplicationStatus) -> [String] {
    func list(_ names: [String], or empty: String) -> String { names.isEmpty ? empty : names.joined(separator: ",") }
    var table = Self.table
    var notes: [String] = status.commonRelay.map { ["Relays are on, over these links: \($0.linkList)."] } ?? []
    for region in status.regions {
      if let problem = region.problem {
        table.add(region.name, "?", "?", "?", "?", "?")
        notes.append("\(region.name): \(problem)")
        continue
      }
      let backlog = region.sendsTo.map { "\(region.backlog[$0].map(String.init) ?? "unknown") to \($0)" }
      table.add(
        region.name, list(region.sendsTo, or: "-"), list(region.syncsWith, or: "off"), Self.text(of: region.retention),
        backlog.isEmpty ? "-" : backlog.joined(separator: ", "),
        region.replicateSubscriptions == true ? "all" : "on request")
      notes += (region.pauses ?? []).map { "PAUSED: \($0.notice(in: region.name))" }
      notes += (region.via ?? [:]).map { "\(region.name):\($0.key) via \($0.value.joined(separator: ","))" }.sorted()
      if let issuers = region.acceptsCredentialsOf, !issuers.isEmpty {
        notes.append("\(region.name) accepts the application credentials of \(issuers.joined(separator: ", ")).")
      }
      notes += region.overrides.map { "\(region.name) overrides \($0)" }
    }
    if !status.differences.isEmpty {
      notes +=
        ["Policies and grants that differ:"] + status.differences.lines(tables.layout.indented(by: 2)).map { "  \($0)" }
    } else if status.regions.count(where: { $0.problem == nil }) > 1 {
      let scope = status.regions.allSatisfy { $0.problem == nil } ? "all regions" : "the regions that answered"
      let exception = status.regions.allSatisfy(\.overrides.isEmpty) ? "" : ", apart from overrides"
      notes.append("Policies and grants are equal in \(scope)\(exception).")
    }
    return [status.namespace] + table.lines(tables.layout) + notes + status.notices.map { "Note: \($0)" }
  }

  private static func text(of retention: RetentionPolicies?) -> String {
    guard let retention else { return "default" }
    let (minutes, size) = (Int64(retention.retentionTimeInMinutes), retention.retentionSizeInMB)
    guard minutes != 0 || size != 0 else { return "none" }
    let time =
      minutes < 0
      ? "forever" : minutes % 1440 == 0 ? "\(minutes / 1440)d" : minutes % 60 == 0 ? "\(minutes / 60)h" : "\(minutes)m"
    return size < 0 ? time : "\(time), \(size % 1024 == 0 ? "\(size / 1024)G" : "\(size)M")"
  }
}
