import EventLoops
import Statistics

/// The links of all regions that were asked.
package struct LinkSurvey: Encodable, Sendable {
  package struct Broker: Encodable, Sendable {
    var broker: String
    /// Absent if the broker did not answer.
    var details: LinkDetails?
    var problem: String?
  }

  package struct Link: Encodable, Sendable {
    var from: String
    var to: String
    /// The state of the worst broker, or `paused`, `partlyPaused` or `unknown`.
    var state: String
    /// The totals of the brokers that answered.
    var lag: LinkLag
    var brokers: [Broker]
    var nextSteps: [String] = []

    package var name: LinkName { LinkName(from: from, to: to) }
    var canary: LinkCanary? { LinkCanary(lag, from: from) }
    var details: [LinkDetails] { brokers.compactMap(\.details) }
    var isComplete: Bool { details.count == brokers.count }

    private enum CodingKeys: CodingKey { case from, to, state, brokers, nextSteps }
  }

  /// The regions that answered.
  package let regions: [String]
  package let links: [Link]
  package let unknown: [UnknownSource]
  /// Destinations whose own links are missing, because the command has no address for them.
  package let notAsked: [String]

  init(_ reports: [BrokerReports<LinkDetails>], nowMs: Int64 = WallClock.nowMs()) {
    regions = reports.filter { $0.problem == nil }.map(\.region)
    unknown = reports.flatMap(\.unknown)
    links = reports.flatMap { report in
      Set(report.brokers.flatMap { $0.items ?? [] }.map(\.lag.to)).sorted().map { Self.link(to: $0, report, nowMs) }
    }
    notAsked = Set(links.map(\.to)).subtracting(reports.map(\.region)).sorted()
  }

  /// Why nothing is known about a region's links; empty if it answered.
  package func unreached(source: String) -> [UnknownSource] {
    guard !regions.contains(source) else { return [] }
    let failed: [UnknownSource] = unknown.filter { $0.broker == nil }
    if let own = failed.first(where: { $0.region == source }) { return [own] }
    let reason: String = "it is not among the regions that answered; pass its --context or --admin-url"
    return [UnknownSource(region: source, broker: nil, reason: reason)] + failed
  }

  private static func link(to remote: String, _ report: BrokerReports<LinkDetails>, _ nowMs: Int64) -> Link {
    let brokers: [Broker] = report.brokers.compactMap { answer in
      guard let items = answer.items else { return Broker(broker: answer.broker, problem: answer.problem) }
      return items.first { $0.lag.to == remote }.map { Broker(broker: answer.broker, details: $0) }
    }
    let lag: LinkLag = LinkLag(uniting: brokers.compactMap(\.details?.lag), missing: nil)
    var link: Link = Link(from: report.region, to: remote, state: lag.state.rawValue, lag: lag, brokers: brokers)
    if let pause = lag.pauseLabel { link.state = pause == "PAUSED" ? "paused" : "partlyPaused" }
    if !link.isComplete, lag.state != .down, lag.state != .blocked { link.state = "unknown" }
    link.nextSteps = LinkAdvice.steps(for: link, nowMs: nowMs)
    return link
  }
}
