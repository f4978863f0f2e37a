import Catalog
import Election
import EventLoops
import Failover
import MeshHealth

/// The automatic failover that a file declares for a namespace. Applying it keeps the active region.
package struct ElectionSetup: Sendable {
  /// Regions that were just started or joined need a moment to exchange the reports that the failover plan checks.
  private static let settlingTime: TimeAmount = .seconds(20)

  /// Its first region becomes active if the namespace has no active region yet. Nil turns automatic failover off.
  let policy: ElectionPolicy?

  /// The policies that the file leaves open, and that are turned on where they are unset.
  package var policies: [AutoFailoverPolicy] = [.replicateSubscriptions, .relay]

  package static let off: ElectionSetup = ElectionSetup(nil)

  package init(_ policy: ElectionPolicy?) { self.policy = policy }

  /// - Parameter votes: those of the namespace's regions, without the witness's.
  package func isMet(by votes: [AutoFailoverState]) -> Bool {
    guard let policy else { return votes.isEmpty }
    return votes.count { vote in
      let present: ElectionPolicy = vote.policy
      return hasVoters(of: present) && present.mode == policy.mode
        && Self.options(of: present) == Self.options(of: policy)
    } >= policy.regions.count
  }

  /// The keys below `autoFailover` that are true for a policy.
  static func options(of policy: ElectionPolicy) -> [String] {
    let all: [(key: String, isOn: Bool)] = [
      ("observe", policy.mode == .observing), ("continueAlone", policy.continuesAlone),
      ("allowLoss", policy.allowsLoss), ("failBack", policy.failsBack),
    ]
    return all.filter(\.isOn).map(\.key)
  }

  func hasVoters(of other: ElectionPolicy) -> Bool {
    policy.map { Set($0.regions) == Set(other.regions) && $0.witness == other.witness } ?? false
  }

  /// - Parameter regions: must also lead to the witness.
  package func apply(to namespace: NamespaceName, in regions: RegionSet, warn: (Finding) async -> Void) async throws {
    let operation: AutoFailoverOperation = AutoFailoverOperation(change, of: namespace, in: regions)
    let plan: AutoFailoverPlan = try await Self.patiently {
      let plan: AutoFailoverPlan = try await operation.plan()
      var problems: [String] = plan.findings.filter { $0.severity == .critical }.flatMap(\.lines)
      for case .takeOver(let heir) in plan.course.steps {
        problems.append("This would make \(heir) active. If you want that: meridian failover auto disable \(namespace)")
      }
      guard problems.isEmpty else { throw MeshError(lines: problems) }
      return plan
    }
    for finding in plan.findings where finding.severity == .warning { await warn(finding) }
    _ = try await operation.run(plan) { _ in }
  }

  /// Repeats `attempt` until it succeeds, or the regions have had time to settle.
  package static func patiently<Value>(_ attempt: () async throws -> Value) async throws -> Value {
    let deadline: NIODeadline = .now() + settlingTime
    while true {
      do { return try await attempt() } catch {
        guard NIODeadline.now() < deadline else { throw error }
      }
      try await pause(for: .milliseconds(500))
    }
  }

  private var change: AutoFailoverOperation.Change {
    guard let policy, let first = policy.regions.first else { return .disable }
    var settings: AutoFailoverOperation.Settings = .init(active: first, witness: policy.witness)
    (settings.keepsActiveRegion, settings.policies) = (true, policies)
    (settings.observes, settings.continuesAlone) = (policy.mode == .observing, policy.continuesAlone)
    (settings.allowsLoss, settings.failsBack) = (policy.allowsLoss, policy.failsBack)
    return .enable(settings)
  }
}
