import AdminClient
import Catalog
import EventLoops
import Failover

extension FailoverMesh {
  /// Has the other regions compare their topics with the target's now, and returns what they have not checked. The target
  /// stores what they find.
  func audit(_ namespace: NamespaceName, in target: String) async throws -> [String] {
    let states: [String: FailoverState] = try await survey(of: namespace, around: target).states
    return await audit(namespace, in: target, states).compactMap { check in
      check.reason.map { "Not checked: \(check.subject) (\($0))" }
    }
  }

  /// Returns one check for each region that sends to the target.
  func audit(_ namespace: NamespaceName, in target: String, _ states: [String: FailoverState]) async -> [PlanCheck] {
    let sources: [RegionClient] = states.filter { $0.value.destinations.contains(target) }.keys.sorted().compactMap {
      self[$0]?.client
    }
    return await sources.concurrentMap { await $0.audit(namespace, in: target) }
  }
}

extension RegionClient {
  /// Compares this region's topics with the target's now. The target stores what it finds.
  func audit(_ namespace: NamespaceName, in target: String) async -> PlanCheck {
    let problem: String?
    do {
      let answer: AdminClient.Response = try await client.send(
        "POST", AdminPath.copy(of: namespace, "audit"), query: ["to": target], body: nil)
      problem = try (decode(answer.body) as CopyCheck).problem
    } catch {
      problem = (error as? AdminClientError)?.status == 404 ? "\(name) runs an earlier release" : "\(error)"
    }
    return PlanCheck(subject: "that \(target) has what it confirmed to \(name)", reason: problem, findings: [])
  }
}
