import Catalog
import MeshHealth

/// The progress of joining regions, or of enabling replication.
package enum SetupProgress: Sendable {
  /// A step of the plan is done.
  case applied(String)
  case note(String)
  case awaitingLinks
}

/// Connects regions, tests their links, and then replicates namespaces between them.
package struct JoinOperation: MeshOperation {
  /// The advertised listener that other regions connect to.
  package var listener: String?
  /// By cluster name, the addresses at which other regions reach these regions.
  package var linkURLs: [String: String] = [:]

  private let regions: [RegionClient]
  private let namespaces: [NamespaceName]

  private var joiner: RegionJoiner { RegionJoiner(regions: regions, namespaces: namespaces) }

  package init(_ regions: [RegionClient], namespaces: [NamespaceName]) {
    (self.regions, self.namespaces) = (regions, namespaces)
  }

  package func plan() async throws -> JoinPlan {
    try RegionClient.requireDistinct(regions)
    var plan: JoinPlan = try await joiner.plan(listener: listener, linkURLs: linkURLs, admitsWitnesses: true)
    let storing: [RegionClient] = regions.filter { !plan.witnesses.contains($0.name) }
    for namespace in namespaces
    where plan.namespaceChanges.contains(where: { $0.path == AdminPath.namespace(namespace, "replication") }) {
      try await Self.requireSameGlobalPolicies(of: namespace, in: storing)
    }
    plan.add(trustChanges: try await RetiredCredentials.removals(among: storing))
    if !plan.namespaceChanges.isEmpty {
      plan.warnings += try await KeyOrderWarning.findings(joining: storing, in: namespaces)
    }
    return plan
  }

  /// Returns a note for each region that retains nothing of a namespace.
  package func run(_ plan: JoinPlan, progress: @escaping @Sendable (SetupProgress) -> Void) async throws -> [String] {
    func report(_ change: RegionChange) { if plan.changes.shows(change) { progress(.applied(change.line)) } }
    try await regions.apply(plan.linkChanges, progress: report)
    try require(await joiner.checkLinks(withNamespaces: false), "No namespace was changed.")
    let storing: RegionJoiner = RegionJoiner(
      regions: regions.filter { !plan.witnesses.contains($0.name) }, namespaces: namespaces)
    for text in await storing.relayNotes() { progress(.note(text)) }
    guard !namespaces.isEmpty else { return [] }
    try await regions.apply(plan.namespaceChanges, progress: report)
    try require(await storing.checkLinks(withNamespaces: true), "The changes were kept.")
    progress(.awaitingLinks)
    try require(await storing.awaitLinks(), "The changes were kept.")
    return await storing.retentionNotices().map(\.description)
  }

  private static func requireSameGlobalPolicies(of namespace: NamespaceName, in regions: [RegionClient]) async throws {
    let conflicts: [PolicyComparison.Difference] = try await GlobalPolicyComparison.read(namespace, in: regions)
      .conflicts
    guard !conflicts.isEmpty else { return }
    let names: String = regions.map(\.name).joined(separator: ",")
    let title: String = "the regions have different global topic policies for \(namespace)"
    let remedy: String = """
      Nothing was changed. Make them equal with `meridian topics ... --global`, or choose one region's policies: \
      meridian replication enable \(namespace) --regions \(names) --from REGION
      """
    throw MeshError(lines: [title] + conflicts.lines(TableLayout()) + [remedy])
  }

  private func require(_ faults: [String], _ state: String) throws(MeshError) {
    guard !faults.isEmpty else { return }
    let remedy: String = """
      \(state) Fix the problem and run the command again. To connect to a region at a different address, use \
      --link-url.
      """
    throw MeshError(lines: faults + [remedy])
  }
}
