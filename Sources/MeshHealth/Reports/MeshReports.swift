import Statistics

/// A region's status as another region knows it.
package struct RelayedStatus: Codable, Sendable, Equatable {
  /// A report older than this does not describe the present.
  package static let currentMs: Int64 = 6000
  /// The time that is added for each relay after the first, because each region passes reports on at intervals.
  private static let hopMs: Int64 = 2500

  package var status: RegionStatus
  /// The sum of the times that the status spent in each region and on each link. No two clocks are compared.
  package var ageMs: Int64
  /// The region that it was received from.
  package var via: String

  package init(status: RegionStatus, ageMs: Int64, via: String) {
    (self.status, self.ageMs, self.via) = (status, ageMs, via)
  }

  package var isFresh: Bool {
    ageMs <= Self.currentMs || ageMs <= Self.currentMs + Self.hopMs * Int64(status.longestPath - 1)
  }
}

/// Everything that one broker knows about its mesh: the answer to `GET /meridian/v1/mesh/reports`.
package struct MeshReports: Codable, Sendable, Equatable {
  package var local: RegionStatus
  package var others: [RelayedStatus] = []
  /// Regions whose link is up but whose first report has not arrived yet.
  package var awaited: [String] = []
  /// The admin URLs that are known for each region.
  package var adminUrls: [String: [String]] = [:]
  /// The known witnesses, which are no regions and send no reports. A witness lists itself.
  package var witnesses: [String]?

  package init(local: RegionStatus) { self.local = local }

  /// The answer of a release that reports only its own lag.
  package init(_ report: LagReport) { self.init(local: RegionStatus(report: report)) }
}

/// A broker as seen from inside its region: the answer to `GET /meridian/v1/brokers/{broker}/check`.
package struct BrokerCheck: Codable, Sendable, Equatable {
  /// The names of its advertised listeners.
  package var listeners: [String] = []
  /// Why the region cannot reach it at its advertised address; nil if it can.
  package var problem: String?
  package var version: String?
  /// Its clock minus that of the broker that answers.
  package var clockOffsetMs: Int64?
  /// The text of its health check; nil for the only broker of a region, which can be asked directly.
  package var health: String?

  package init() {}
}
