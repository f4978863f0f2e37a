import Catalog
import JSONCoding
import MeshHealth

/// The steps that make regions match a mesh file. None of them deletes a tenant, a namespace or a topic.
package struct ApplyPlan: OperationPlan {
  /// In the order in which they run. Each relies on those before it.
  enum Phase: Int, Sendable {
    /// A repaired link can deliver a backlog.
    case links
    /// Before anything else, so that a namespace which keeps a backlog stays as it was.
    case awaitBacklogs
    /// While elections are on, regions refuse other clusters and a weaker quorum.
    case loosenElections
    case tenants, namespaces
    /// Every region is protected before a policy can discard its messages.
    case protection
    /// Overrides are marked, and sync is stopped, before a value could spread.
    case isolation
    /// A destination has its retention before the first message is sent to it.
    case policies
    case access
    /// A topic has its own list of regions before the namespace's list grows.
    case topicReplication, liftDenials, replication
    /// Sync starts when the regions already have equal values, so it has nothing to decide.
    case sync
    /// A quorum holds producers until the links are up.
    case awaitLinks, quorums
    case leaveNamespaces, narrowReplication, narrowRelays, narrowAllowed, narrowTenants, leaveRegions
    case liftLastDenials
    /// Before an activation, which would otherwise send the load balancer's clients to a region's own address.
    case sharedAddresses
    case elections
    /// Late, so that an unavailable object store delays no other policy.
    case backups
    /// A longer retention applies before the protected data could be trimmed.
    case loosenProtection
    /// Shared IDs need the final regions and replicated subscriptions, and nothing else needs them.
    case messageIDs
  }

  /// What a step or a problem belongs to.
  enum Scope: Hashable, Sendable {
    case mesh
    case tenant(String)
    case namespace(NamespaceName)
  }

  /// The other regions' value of a key of policy sync that one region overrides.
  struct SharedValue: Sendable {
    let topic: String?
    let key: String
    let value: JSONValue
  }

  enum Action: Sendable {
    case requests([RegionChange])
    /// The second call is for a release that lacks the route of the first.
    case preferring(RegionChange, otherwise: RegionChange?)
    case awaitBacklog(NamespaceName, Set<RegionJoiner.Direction>)
    case join(String, String, JoinPlan)
    /// Adds a namespace to a region's record of a peer, which an earlier step may create.
    case admit(NamespaceName, from: String, in: String)
    /// Starts policy sync in a region.
    case sync(NamespaceName, in: String, regions: [String], shared: [SharedValue])
    case awaitLinks(NamespaceName, Set<RegionJoiner.Direction>)
    /// `meridian leave`, with the regions that each region separates from; without a namespace, entirely.
    case leave(NamespaceName?, [String: [String]])
    case sharedAddress(NamespaceName, regions: [String], SharedAddressChoice)
    case elections(NamespaceName, regions: [String], ElectionSetup)
    case messageIDs(NamespaceName, regions: [String], MessageIDSetup)
  }

  struct Step: Sendable {
    let phase: Phase
    let scope: Scope
    let lines: [String]
    let action: Action
  }

  /// What the regions have and the file does not, and a run with pruning would remove.
  package private(set) var prunable: [String] = []
  /// What the regions have and the file does not, and no run removes.
  package private(set) var unmanaged: [String] = []
  /// The changes that are left to an operator, because they can discard stored messages.
  package private(set) var skipped: [String] = []
  package private(set) var findings: [Finding] = []
  /// Why regions or links could not be compared with the file, or do not work.
  package internal(set) var unreachable: [String] = []
  let prunes: Bool
  let purpose: ApplyPurpose
  /// Of the steps and problems that are added next.
  var scope: Scope = .mesh
  /// The parts that have a problem.
  private(set) var refused: FailedScopes = FailedScopes()
  /// The directions in which steps end the replication of a namespace, or of one of its topics.
  private(set) var endings: [NamespaceName: Set<RegionJoiner.Direction>] = [:]
  private var added: [Step] = []
  private var reported: Set<[String]> = []

  /// The steps that no problem holds back, by phase and then in the order in which they were added.
  var work: [Step] {
    added.enumerated().sorted { ($0.element.phase.rawValue, $0.offset) < ($1.element.phase.rawValue, $1.offset) }
      .map(\.element).filter { !refused.blocks($0) }
  }

  package var steps: [String] { work.flatMap(\.lines) }
  package var hasProblems: Bool { findings.contains { $0.severity == .critical } }
  /// Whether destinations, relays and tenants are reduced to what the file has.
  var narrows: Bool { prunes || purpose == .localMesh }

  init(prunes: Bool, purpose: ApplyPurpose = .apply) { (self.prunes, self.purpose) = (prunes, purpose) }

  mutating func add(_ phase: Phase, _ lines: [String], _ action: Action) {
    added.append(Step(phase: phase, scope: scope, lines: lines, action: action))
  }

  mutating func add(_ phase: Phase, _ change: RegionChange) { add(phase, [change.line], .requests([change])) }

  /// Adds the step only if the plan prunes.
  mutating func remove(_ phase: Phase, _ line: String, _ action: Action) {
    if prunes { add(phase, [line], action) } else { prunable.append(line) }
  }

  mutating func remove(_ phase: Phase, _ change: RegionChange) { remove(phase, change.line, .requests([change])) }

  mutating func narrow(_ phase: Phase, _ change: RegionChange) {
    if narrows { add(phase, change) } else { remove(phase, change) }
  }

  mutating func skip(_ line: String) { skipped.append(line) }

  mutating func endReplication(of namespace: NamespaceName, from region: String, to targets: [String]) {
    endings[namespace, default: []].formUnion(targets.map { RegionJoiner.Direction(from: region, to: $0) })
  }

  mutating func keep(_ line: String) { unmanaged.append(line) }

  mutating func report(_ severity: Finding.Severity, _ text: String, items: [String] = [], remedy: String = "") {
    let finding: Finding = Finding(.operation, severity, text, items: items, remedy: remedy)
    if severity == .critical { refused.insert(scope) }
    if reported.insert([text] + items).inserted { findings.append(finding) }
  }
}
