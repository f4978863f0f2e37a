import AdminClient
import Catalog
import EventLoops
import Failover

extension FailoverMesh {
  /// Has the other regions compare their topics with the target's now. The target stores what they find.
  func audit(_ namespace: NamespaceName, in target: String, _ survey: FailoverSurvey) async -> [PlanCheck] {
    let sources: [RegionClient] = survey.states.filter { $0.value.destinations.contains(target) }.keys.sorted()
      .compactMap { self[$0]?.client }
    return await sources.concurrentMap { source in
      let subject: String = "that \(target) has what it confirmed to \(source.name)"
      do {
        let answer: AdminClient.Response = try await source.client.send(
          "POST", AdminPath.copy(of: namespace, "audit"), query: ["to": target], body: nil)
        let check: CopyCheck = try source.decode(answer.body)
        return check.problem.map { .unchecked(subject, because: $0) } ?? .checked(subject)
      } catch {
        return .unchecked(
          subject,
          because: (error as? AdminClientError)?.status == 404 ? "\(source.name) runs an earlier release" : "\(error)")
      }
    }
  }
}
