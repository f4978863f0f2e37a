import AdminClient
import Catalog
import EventLoops
import MeshHealth
import MeshOperations

/// A gap is a warning in every region until an operator accepts it. Faults change neither state.
struct GapCheck: @unchecked Sendable {
  private let mesh: TopicSimulation
  private let admin: Operator
  private let from: String
  private let to: String

  /// Rebuilds a region after another one has trimmed a message.
  init(_ mesh: TopicSimulation, _ admin: Operator, _ steps: RelayOperator) throws {
    let pair: [RegionLife] = mesh.stage.dice.pick(2, of: mesh.regions)
    (self.mesh, self.admin, from, to) = (mesh, admin, pair[0].name, pair[1].name)
    let record: History.Record = try steps.publish(in: pair[0])
    guard try steps.trim(record, in: pair[0]) else { throw Violation("\(from) does not trim \(record)") }
    mesh.history.allowGap(from: pair[0], to: to)
    mesh.rebuild(pair[1])
    try mesh.stage.run(atMost: .seconds(30)) { mesh.unready }
    try steps.warmUp()
  }

  /// Reports take a few seconds to reach the other regions.
  func expect(warning: Bool) throws {
    for name in mesh.shape.regions {
      try admin.complete("read the findings of \(name)") { _ in
        let lag: MeshLag = try await view(from: name).lag(asOfMs: WallClock.nowMs(), withSubscriptions: false)
        let gaps: [Finding] = Finding.all(in: HealthFacts(lag)).filter { $0.code == .gap && $0.severity != .ok }
        guard gaps.map(\.severity) == [warning ? .warning : .notice] else {
          throw Violation("R7: the gap should be \(warning ? "a warning" : "accepted"), but there are \(gaps)")
        }
      }
    }
  }

  /// At either end of the link.
  func accept() throws {
    guard let link = LinkName("\(from):\(to)") else { throw Violation("\(from) has no link to \(to)") }
    let end: String = mesh.stage.dice.pick([from, to])
    try admin.complete("accept the gaps") { _ in
      for gaps in try await view(from: end).acceptances(on: link, namespace: nil) {
        try await client(of: end).post("/meridian/v1/mesh/accepted-gaps", gaps)
      }
    }
    try expect(warning: false)
    mesh.stage.tally.note(.gapAccepted)
  }

  private func client(of region: String) throws -> AdminClient { try AdminClient(url: mesh.shape.adminURL(of: region)) }

  private func view(from region: String) async throws -> MeshView {
    let reports: MeshReports = try await client(of: region).get("/meridian/v1/mesh/reports")
    return MeshView(reports, at: mesh.shape.adminURL(of: region))
  }
}
