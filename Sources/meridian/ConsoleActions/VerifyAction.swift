import Admin
import Catalog
import ClientCommands
import EventLoops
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
    let mesh: VerifyMesh = try await VerifyMesh(
      [regions.local], requiresAll: true, namespace: namespace, topic: topic, maximumTopics: Self.maximumTopics,
      timeout: ActionPlanner.timeout
    ) { name, _ in regions.endpoint(name) }
    let (topics, omissions): ([TopicName], [VerifyReport.Omission]) = mesh.extent
    for omission in omissions.sorted(by: { $0.region ?? "~" < $1.region ?? "~" }) {
      if let name = omission.region, await !regions.isUsable(name) {
        plan.add(.blocker, [await regions.absence(of: name)])
      } else {
        plan.add(.blocker, ["Cannot compare\(omission.region.map { " region \($0)" } ?? ""): \(omission.reason)."])
      }
    }
    plan.steps = [
      "Read \(topics.count) topic\(topics.count == 1 ? "" : "s") in each region, "
        + "at up to \(Verifier.defaultBytesPerSecond >> 20) MiB per second",
      "Compare the digests of the messages",
    ]
    plan.add(.info, ["Nothing is changed. Producers and consumers can keep running."])
    plan.perform { progress in
      let due: NIOLockedValueBox<NIODeadline> = NIOLockedValueBox(.now())
      let report: VerifyReport = try await mesh.verify { verifier in
        verifier.progress = { done, total in
          guard due.withLockedValue({ $0 <= .now() }) else { return }
          due.withLockedValue { $0 = .now() + Self.progressInterval }
          progress(["Read \(done) of about \(total) entries"])
        }
      }
      let lines: [String] = VerifyOutput(report: report).lines
      guard report.verdict == .equal else { throw CommandFailure(lines: lines) }
      return lines
    }
  }
}
