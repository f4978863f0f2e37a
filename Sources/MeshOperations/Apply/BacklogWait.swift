import Catalog
import EventLoops
import Statistics

/// Waits until regions have replicated the messages that they had when it began. All namespaces share its deadline and
/// its lag reports.
struct BacklogWait {
  /// One region's lag report.
  struct Reading {
    private let rows: [[String]: NamespaceLag]
    /// The destinations whose links have measured all of their topics.
    private let measured: Set<String>
    private let elapsedSeconds: Double

    /// - Parameter elapsed: from the start of the wait until the report was requested.
    init(_ report: LagReport?, after elapsed: TimeAmount) {
      rows = Dictionary((report?.namespaces ?? []).map { ([$0.namespace, $0.to], $0) }) { first, _ in first }
      measured = Set((report?.links ?? []).filter { $0.behindMessages != nil }.map(\.to))
      elapsedSeconds = Double(elapsed.nanoseconds) / 1e9
    }

    /// Describes the backlog; nil if no message in it is older than the wait.
    func remainder(of namespace: NamespaceName, to target: String) -> String? {
      let unknown: String = "an unknown number of messages"
      guard let row = rows[["\(namespace)", target]] else { return measured.contains(target) ? nil : unknown }
      guard let count = row.behindMessages else { return unknown }
      // Ages are rounded, and a topic that has moved was stamped by another broker's clock.
      guard count > 0, row.behindSeconds ?? .infinity >= elapsedSeconds - 1 else { return nil }
      return "up to \(count) message\(count == 1 ? "" : "s")"
    }
  }

  static let limitSeconds: Int64 = 30

  private let members: MeshMembers
  private let limit: TimeAmount
  private let start: NIODeadline = .now()
  private var readings: [String: Reading] = [:]

  init(in members: MeshMembers, limit: TimeAmount) { (self.members, self.limit) = (members, limit) }

  /// One line for each direction that still has such messages at the deadline.
  mutating func remainders(of namespace: NamespaceName, _ directions: Set<RegionJoiner.Direction>) async throws
    -> [String]
  {
    while true {
      var lines: [String] = []
      for direction in directions.sorted(by: { ($0.from, $0.to) < ($1.from, $1.to) }) {
        guard let rest = try await reading(of: direction.from).remainder(of: namespace, to: direction.to) else {
          continue
        }
        lines.append("\(direction.from) has not replicated \(rest) of \(namespace) to \(direction.to)")
      }
      guard !lines.isEmpty, NIODeadline.now() < start + limit else { return lines }
      try await pause(for: .milliseconds(500))
      readings = [:]
    }
  }

  private mutating func reading(of region: String) async throws -> Reading {
    if let known = readings[region] { return known }
    let elapsed: TimeAmount = NIODeadline.now() - start
    let report: LagReport? = try await members.client(region).find(AdminPath.meridian(["lag"]))
    let reading: Reading = Reading(report, after: elapsed)
    readings[region] = reading
    return reading
  }
}
