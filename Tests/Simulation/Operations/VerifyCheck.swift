import Catalog
import EventLoops
import MeshOperations
import Verification

/// Runs `verify` on the plain topic, and compares its reports with the ``History``.
struct VerifyCheck: @unchecked Sendable {
  private let mesh: TopicSimulation
  private let admin: Operator

  init(_ mesh: TopicSimulation, _ admin: Operator) { (self.mesh, self.admin) = (mesh, admin) }

  private var stage: Stage { mesh.stage }

  /// Faults may keep it from comparing, but cause neither a false alarm nor a false "equal".
  func beginDuringFaults() {
    admin.begin("verify") { regions in
      let due: [History.Record] = mesh.history.records.filter { $0.acknowledgedAt != nil }
      let report: VerifyReport = try await verify(regions)
      stage.tally.note(.verifiedDuringFaults)
      if let alarm = report.differences.first(where: { $0.kind.verdict == .different && $0.kind != .stalled }) {
        stage.fail("verify reports damage that does not exist: \(alarm)")
      }
      for record in due where report.verdict == .equal {
        guard let region = record.regions.first(where: { !record.isStored(in: $0) }) else { continue }
        stage.fail("verify says equal, but \(region) lacks \(record)")
      }
    }
  }

  /// The mesh must be quiet, and retain all messages.
  func expectEqual() throws {
    let report: VerifyReport = try admin.complete("verify") { try await verify($0) }
    let shared: Int = mesh.history.records.count { record in
      mesh.regions.count { record.consumed.contains($0.number) } > 1
    }
    guard report.verdict == .equal, report.comparedMessages == shared else {
      throw Violation("verify should find \(shared) equal messages, but reports \(report)")
    }
    stage.tally.note(.verifiedEqual)
  }

  /// It must name the region that lacks a message.
  func expectDifference(_ steps: RelayOperator) throws {
    let pair: [RegionLife] = stage.dice.pick(2, of: mesh.regions)
    steps.cut(pair[0], from: pair[1])
    let record: History.Record = try steps.publish(in: pair[0])
    let report: VerifyReport = try admin.complete("verify") { try await verify($0) }
    guard report.verdict == .different, report.differences.map(\.region) == [pair[1].name],
      report.differences[0].origin.region == pair[0].name, report.differences[0].messages == 1
    else { throw Violation("\(pair[1].name) lacks \(record), but verify reports \(report)") }
    stage.tally.note(.verifiedDifferent)
    steps.heal()
  }

  private func verify(_ regions: RegionSet) async throws -> VerifyReport {
    var operation: VerifyOperation = VerifyOperation(MeshShape.Kind.plain.name.namespace, in: regions)
    operation.wait = .milliseconds(500)
    let report: VerifyReport = try await operation.run { _ in }
    stage.note("OPERATOR: verify says \(report.verdict) after \(report.comparedMessages) messages")
    return report
  }
}
