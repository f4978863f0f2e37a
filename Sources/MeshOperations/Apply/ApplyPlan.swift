import Bytes
import Catalog
import JSONCoding
import MeshHealth

/// The steps that make regions match a mesh file. None of them deletes a tenant, a namespace or a topic.
package struct ApplyPlan: OperationPlan {
  /// In the order in which they run. Each relies on those before it.
  enum Phase: Int, Sendable {
    /// While elections are on, regions refuse other clusters and a weaker quorum.
    case loosenElections
    case links, tenants, namespaces
    /// Overrides are marked, and sync is stopped, before a value could spread.
    case isolation
    /// A destination has its retention before the first message is sent to it.
    case policies
    case access, replication
    /// Sync starts when the regions already have equal values, so it has nothing to decide.
    case sync
    /// A quorum holds producers until the links are up.
    case awaitLinks, quorums
    case leaveNamespaces, narrowReplication, narrowRelays, narrowTenants, leaveRegions
    case elections
  }

  enum Action: Sendable {
    case request(RegionChange)
    case join(String, String, JoinPlan)
    /// Adds a namespace to a region's record of a peer, which an earlier step may create.
    case admit(NamespaceName, from: String, in: String)
    /// Starts policy sync in a region. `shared` has the other regions' values of the keys that it overrides.
    case sync(NamespaceName, in: String, regions: [String], shared: NameMap<JSONValue>)
    case awaitLinks(NamespaceName, Set<RegionJoiner.Direction>)
    /// `meridian leave`, with the regions that each region separates from; without a namespace, entirely.
    case leave(NamespaceName?, [String: [String]])
    case elections(NamespaceName, regions: [String], ElectionSetup)
  }

  struct Step: Sendable {
    let phase: Phase
    let lines: [String]
    let action: Action
  }

  /// What the regions have and the file does not, and a run with pruning would remove.
  package private(set) var prunable: [String] = []
  /// What the regions have and the file does not, and no run removes.
  package private(set) var unmanaged: [String] = []
  package private(set) var findings: [Finding] = []
  /// Why regions or links could not be compared with the file, or do not work.
  package internal(set) var unreachable: [String] = []
  let prunes: Bool
  private var added: [Step] = []

  /// In order. Within a phase, that is the order in which they were added.
  var work: [Step] {
    added.enumerated().sorted { ($0.element.phase.rawValue, $0.offset) < ($1.element.phase.rawValue, $1.offset) }
      .map(\.element)
  }

  package var steps: [String] { work.flatMap(\.lines) }
  package var hasProblems: Bool { findings.contains { $0.severity == .critical } }

  init(prunes: Bool) { self.prunes = prunes }

  mutating func add(_ phase: Phase, _ lines: [String], _ action: Action) {
    added.append(Step(phase: phase, lines: lines, action: action))
  }

  mutating func add(_ phase: Phase, _ change: RegionChange) { add(phase, [change.line], .request(change)) }

  /// Adds the step only if the plan prunes.
  mutating func remove(_ phase: Phase, _ line: String, _ action: Action) {
    if prunes { add(phase, [line], action) } else { prunable.append(line) }
  }

  mutating func remove(_ phase: Phase, _ change: RegionChange) { remove(phase, change.line, .request(change)) }

  mutating func keep(_ line: String) { unmanaged.append(line) }

  mutating func report(_ severity: Finding.Severity, _ text: String, items: [String] = [], remedy: String = "") {
    let finding: Finding = Finding(.operation, severity, text, items: items, remedy: remedy)
    if !findings.contains(finding) { findings.append(finding) }
  }
}
