import Catalog
import EventLoops
import MeshHealth
import MeshOperations
import Verification

/// `meridian verify` in the console.
struct VerifyAction: Sendable {
  /// The names and findings of all topics are kept in the broker's memory.
  private static let maximumTopics: Int = 10_000
  private static let progressInterval: TimeAmount = .seconds(5)

  let namespace: NamespaceName
  let topic: TopicName?
  let regions: ActionRegions

  func prepare(_ plan: inout ActionPlan) async throws {
    var operation: VerifyOperation = VerifyOperation(namespace, topic: topic, in: regions.set)
    operation.maximumTopics = Self.maximumTopics
    let comparison: VerifyOperation.Plan = try await operation.plan()
    for finding in comparison.findings {
      if let name = finding.subject.region, await !regions.isUsable(name) {
        plan.add(.blocker, [await regions.absence(of: name)])
      } else {
        plan.add(.blocker, ["Cannot compare\(finding.subject.region.map { " region \($0)" } ?? ""): \(finding.text)."])
      }
    }
    plan.steps = comparison.steps
    plan.add(.info, ["Nothing is changed. Producers and consumers can keep running."])
    plan.perform { [operation] progress in
      let due: NIOLockedValueBox<NIODeadline> = NIOLockedValueBox(.now())
      let report: VerifyReport = try await operation.run(comparison) { read in
        guard due.withLockedValue({ $0 <= .now() }) else { return }
        due.withLockedValue { $0 = .now() + Self.progressInterval }
        progress(["Read \(read.done) of about \(read.total) entries"])
      }
      let lines: [String] = VerifyOutput(report: report).lines
      guard report.verdict == .equal else { throw MeshError(lines: lines) }
      return lines
    }
  }
}
