import Catalog
import EventLoops
import Failover
import MeshHealth

/// Finds the void transactions that a release would expose. Without an active region, no verdict counts any more: every region
/// delivers the output that it has and believes the others' acknowledgements, and a refill cannot correct that.
struct ReleaseCheck: Sendable {
  let namespace: NamespaceName
  let survey: FailoverSurvey
  let mesh: FailoverMesh

  func problems() async -> [Finding] {
    guard let active: String = survey.home.region,
      survey.states.values.contains(where: { $0.mayHaveVoidOutput == true })
    else { return [] }
    // The record names only the regions that the last failover replaced, but any standby can have missed an earlier one.
    var found: [Finding] = survey.unreachable.keys.sorted().map {
      problem(
        "\($0) does not answer, so its copy cannot be checked for transactions that a forced failover voided",
        remedy: "Wait until it returns, unless it is permanently lost.")
    }
    for (name, state) in survey.states.sorted(by: { $0.key < $1.key })
    where name != active && survey.states[active] != nil {
      do {
        found += try await VoidInputCheck.problems(of: namespace, in: mesh.region(name), active: active)
        if VoidOutput.isPossible(in: state, survey.home) { found += try await voidOutput(of: name, in: active) }
      } catch {
        found.append(
          problem(
            "failed to check whether \(name) shows transactions that a forced failover voided", items: ["\(error)"],
            remedy: "Run `meridian verify \(namespace)`."))
      }
    }
    return found
  }

  private func voidOutput(of standby: String, in active: String) async throws -> [Finding] {
    let (copy, judge): (FailoverRegion, FailoverRegion) = (try mesh.region(standby), try mesh.region(active))
    let facts: FailoverFacts = try await judge.facts(of: namespace, to: standby)
    let open: Set<String> = Set(
      facts.topics.flatMap { $0.transactions ?? [] }.filter { $0.kind == .leftOver }.map(\.id))
    var readiness: Readiness = Readiness(namespace, to: standby)
    readiness.voidOutput = try await withTimeout(.minutes(10), on: mesh.group.any()) {
      try await VoidOutput(of: namespace, in: (standby, copy.client), active: (active, judge.client), open: open)
    }
    return readiness.problems
  }

  private func problem(_ text: String, items: [String] = [], remedy: String) -> Finding {
    Finding(
      .voidTransactions, .critical, of: Finding.Subject(namespace: "\(namespace)"), text, items: items, remedy: remedy)
  }
}
