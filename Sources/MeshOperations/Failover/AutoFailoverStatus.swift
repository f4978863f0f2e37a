import Catalog
import Election
import Failover
import MeshHealth

/// What each voter of a namespace knows: the field `auto` of `meridian failover status --json`.
package struct AutoFailoverStatus: Encodable, Sendable {
  private enum CodingKeys: CodingKey { case mode, activeRegion, eligibleStandbys, voters, withoutVote, unreachable }

  package private(set) var voters: [String: AutoFailoverState] = [:]
  /// Those that answered, and have no vote on the namespace.
  package private(set) var withoutVote: [String] = []
  /// With the reasons.
  package private(set) var unreachable: [String: String]

  init(unreachable: [String: String] = [:]) { self.unreachable = unreachable }

  /// The status of each namespace; nil where no region has a vote. Each witness is asked once.
  package static func all(of surveys: [FailoverSurvey], in mesh: FailoverMesh, _ regions: RegionSet, timeout: Duration)
    async -> [AutoFailoverStatus?]
  {
    let names: [String] = Set(surveys.flatMap(\.states.values).compactMap(\.auto?.policy.witness)).sorted()
    let finder: WitnessFinder = WitnessFinder(regions: regions, mesh: mesh, timeout: timeout)
    let lists: [Result<[String: AutoFailoverState], any Error>] = await names.results { name in
      let all: [AutoFailoverState] = try await finder.witness(named: name).get(
        AdminPath.meridian(["failover", "auto"]))
      return Dictionary(all.map { ($0.namespace, $0) }) { first, _ in first }
    }
    return surveys.map { survey -> AutoFailoverStatus? in
      var status: AutoFailoverStatus = AutoFailoverStatus(unreachable: survey.unreachable)
      for (name, state) in survey.states.sorted(by: { $0.key < $1.key }) { status.add(.success(state.auto), of: name) }
      guard let latest = status.latest else { return nil }
      for (name, list) in zip(names, lists) where name == latest.policy.witness {
        status.add(list.map { $0[latest.namespace] }, of: name)
      }
      return status
    }
  }

  /// What the witnesses know while no region answers, ordered by namespace. Throws if they know nothing.
  /// - Parameter namespace: nil for all.
  package static func witnessed(_ namespace: NamespaceName?, in mesh: FailoverMesh) async throws -> [AutoFailoverStatus]
  {
    var votes: [AutoFailoverState] = []
    for witness in mesh.witnesses {
      let all: [AutoFailoverState] = try await witness.get(AdminPath.meridian(["failover", "auto"]))
      votes += all.filter { !$0.isDisabled && (namespace == nil || $0.namespace == namespace?.description) }
    }
    guard !votes.isEmpty else { throw mesh.noResponse }
    return votes.sorted { $0.namespace < $1.namespace }.map { vote in
      var status: AutoFailoverStatus = AutoFailoverStatus()
      status.voters[vote.voter] = vote
      for name in vote.policy.regions { status.unreachable[name] = mesh.failure(of: name) }
      return status
    }
  }

  mutating func add(_ answer: Result<AutoFailoverState?, any Error>, of voter: String) {
    switch answer {
    case .success(let state?): voters[voter] = state
    case .success(nil): withoutVote.append(voter)
    case .failure(let error): unreachable[voter] = "\(error)"
    }
  }

  /// The view that holds. Among equal ones it is the active region's, which alone knows the lease.
  package var latest: AutoFailoverState? { newestFirst.first }

  var newestFirst: [AutoFailoverState] {
    func rank(_ state: AutoFailoverState) -> (Term, Int64, Int, String) {
      (state.term, state.revision, state.voter == state.activeRegion ? 1 : 0, state.voter)
    }
    return voters.values.sorted { rank($0) > rank($1) }
  }

  var reasons: [String] { reasons(for: unreachable.keys.sorted()) }

  func reasons(for names: [String]) -> [String] {
    names.compactMap { name in unreachable[name].map { "\(name): \($0)" } }
  }

  package func encode(to encoder: any Encoder) throws {
    var fields: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
    try fields.encode(latest?.policy.mode ?? .off, forKey: .mode)
    try fields.encodeIfPresent(latest?.activeRegion, forKey: .activeRegion)
    try fields.encode(latest?.eligibleStandbys ?? [], forKey: .eligibleStandbys)
    try fields.encode(voters, forKey: .voters)
    try fields.encode(withoutVote, forKey: .withoutVote)
    try fields.encode(unreachable, forKey: .unreachable)
  }
}
