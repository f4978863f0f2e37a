import Catalog
import MeshHealth

/// What an ``AutoFailoverOperation`` would do: what `meridian failover auto` prints before it changes anything.
package struct AutoFailoverPlan: OperationPlan, Encodable {
  private enum CodingKeys: CodingKey { case namespace, steps, findings }

  package let namespace: NamespaceName
  package let steps: [String]
  package let findings: [Finding]
  let course: AutoFailoverCourse
  let voters: AutoFailoverVoters
  let mesh: FailoverMesh
  let addressing: SharedAddressPlan?

  init(
    _ namespace: NamespaceName, _ course: AutoFailoverCourse, voters: AutoFailoverVoters, mesh: FailoverMesh,
    addressing: SharedAddressPlan? = nil
  ) {
    (self.namespace, self.course, self.voters, self.mesh) = (namespace, course, voters, mesh)
    self.addressing = addressing
    (steps, findings) = ((addressing?.steps ?? []) + course.steps.map(\.text), course.findings.worstFirst)
  }

  package var hasProblems: Bool { course.hasProblems }
  package var hasWarnings: Bool { findings.contains { $0.severity >= .warning } }
  /// The voters that answered.
  package var clients: [RegionClient] { voters.clients }

  package var lines: [String] {
    let numbered: [String] = hasProblems ? [] : steps.enumerated().map { "  \($0 + 1). \($1)" }
    return ["Automatic failover of \(namespace)"] + numbered + findings.flatMap(\.lines)
  }
}
