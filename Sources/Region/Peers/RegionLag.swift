import Broker
import Catalog
import EventLoops
import GeoReplication
import Ownership
import Statistics

/// Gathers the lag of a region from its brokers. It is known only if each hash of each replicated namespace was answered for.
package final class RegionLag: Sendable {
  /// One broker's report.
  package struct Part: Codable, Sendable {
    var report: LagReport
    var covers: [NamespaceName: [HashRange]]
    /// Absent if the broker runs an earlier release.
    var mesh: MeshReporter.Part?
  }

  private let broker: Broker
  private let measure: @Sendable () async -> LagReport
  private let ask: @Sendable (BrokerSession) async throws -> Part
  /// When each broker that does not answer was first asked in vain.
  private let silences = NIOLockedValueBox<[String: NIODeadline]>([:])

  /// - Parameter ask: fetches another broker's ``part()``, or fails soon.
  package init(
    of broker: Broker, measure: @escaping @Sendable () async -> LagReport,
    ask: @escaping @Sendable (BrokerSession) async throws -> Part
  ) {
    (self.broker, self.measure, self.ask) = (broker, measure, ask)
  }

  package func part() async -> Part {
    let (report, covers) = await broker.inventory.vouching(for: measure)
    return Part(report: report, covers: covers)
  }

  /// This broker's part alone. It is unknown also while other topics are in nobody's part, because a sum would miss them.
  func ownLinks() async -> [LinkLag] {
    let own = await part()
    guard let ownership = broker.ownership else { return own.report.links }
    let (map, holdings) = (ownership.watch.map, ownership.holdings)
    let isKnown =
      ownership.session != nil
      && broker.policies.replicatedNamespaces().allSatisfy {
        map.isSettled($0) && own.covers[$0] == holdings[$0]?.ranges
      }
    return own.report.united(with: [], missing: isKnown ? nil : "topics are moving between brokers").links
  }

  package func report() async -> LagReport { await gather().report }

  /// The region's report, the parts of the other brokers that answered, and whether all replicated topics are covered.
  func gather() async -> (report: LagReport, others: [Part], isComplete: Bool) {
    guard let others = broker.ownership?.others else {
      let report: LagReport = await measure()
      return (report, [], true)
    }
    let asked = NIODeadline.now()
    let answers: [Part?] = await others.concurrentMap { try? await self.ask($0) }
    let parts: [String: Part] = zip(others, answers).reduce(into: [:]) { $0[$1.0.broker] = $1.1 }
    let silent = silences.withLockedValue { silences in
      let before = silences
      silences = others.filter { parts[$0.broker] == nil }.reduce(into: [:]) {
        $0[$1.broker] = before[$1.broker] ?? asked
      }
      return silences.min { $0.value < $1.value }
    }
    let own = await part()
    let uncovered = broker.policies.replicatedNamespaces().first { name in
      !HashRange.coverAll(([own] + parts.values).flatMap { $0.covers[name] ?? [] })
    }
    let missing = uncovered.map { name in
      silent.map {
        "no answer from broker \($0.key) for \((NIODeadline.now() - $0.value).nanoseconds / 1_000_000_000) s"
      }
        ?? "topics of \(name) are moving or are not loaded yet"
    }
    let report = own.report.united(with: parts.values.map(\.report), missing: missing)
    return (report, Array(parts.values), missing == nil && silent == nil)
  }
}
