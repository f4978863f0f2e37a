import AdminClient
import Catalog
import EventLoops
import Statistics

/// The outcome of `meridian links canary enable` or `disable`.
package struct CanaryChange: Encodable, Sendable {
  struct Link: Encodable, Sendable {
    var from: String
    var to: String
    var canary: CanaryStatus?
  }

  /// Longer than a canary takes to fail.
  private static let resultTimeout: TimeAmount = .seconds(20)

  private let isEnabled: Bool
  /// The regions that stored the setting.
  private var regions: [String] = []
  private var links: [Link] = []
  private var failed: [UnknownSource] = []
  private var notAsked: [String] = []
  package private(set) var lines: [String] = []

  private enum CodingKeys: CodingKey { case isEnabled, regions, links, failed, notAsked }

  package var isComplete: Bool { failed.isEmpty }

  /// Changes the setting in the source regions, and waits for the first results.
  /// - Parameter only: nil for all links.
  package init(enabling isEnabled: Bool, _ only: LinkName?, with inspector: LinkInspector) async {
    self.isEnabled = isEnabled
    let sources: [(index: Int, report: BrokerReports<LinkDetails>)] = await inspector.details()
    let survey: LinkSurvey = LinkSurvey(sources.map(\.report))
    failed = only.map { survey.unreached(source: $0.from) } ?? survey.unknown.filter { $0.broker == nil }
    notAsked = only == nil ? survey.notAsked : []
    for (index, report) in sources where report.problem == nil && report.region == only?.from ?? report.region {
      do {
        try await store(to: only?.to, with: inspector.mesh.client(index))
        regions.append(report.region)
      } catch {
        failed.append(UnknownSource(region: report.region, broker: nil, reason: LinkInspector.describe(error)))
      }
    }
    let results: [LinkSurvey.Link] = isEnabled && !regions.isEmpty ? await firstResults(only, inspector) : []
    links = results.map { Link(from: $0.from, to: $0.to, canary: $0.lag.canary) }
    lines = describe(only, results).flatMap { LinkText.paragraph($0) }
  }

  private struct Unsupported: Error, CustomStringConvertible {
    let description: String = "it runs an earlier release without canary support"
  }

  private func store(to remote: String?, with client: AdminClient) async throws {
    let path: String = "/meridian/v1/links/canary"
    // The change itself also gets a 404 if the destination does not exist.
    do throws(AdminClientError) { _ = try await client.text(path) } catch {
      guard error.status == 404 else { throw error }
      if isEnabled { throw Unsupported() }
      return
    }
    _ = try await client.send(isEnabled ? "PUT" : "DELETE", path, query: remote.map { ["to": $0] } ?? [:])
  }

  private func firstResults(_ only: LinkName?, _ inspector: LinkInspector) async -> [LinkSurvey.Link] {
    let deadline: NIODeadline = .now() + Self.resultTimeout
    while true {
      let links: [LinkSurvey.Link] = await inspector.survey().links.filter {
        regions.contains($0.from) && (only == nil || $0.name == only)
      }
      if links.allSatisfy({ $0.lag.canary?.isUnknown == false }) || .now() >= deadline || Task.isCancelled {
        return links
      }
      await pauseUnlessCancelled(for: .milliseconds(300))
    }
  }

  private func describe(_ only: LinkName?, _ results: [LinkSurvey.Link]) -> [String] {
    var lines: [String] = []
    if !regions.isEmpty {
      let scope: String = only.map { "link \($0)" } ?? "all links from \(regions.joined(separator: ", "))"
      lines.append("\(isEnabled ? "Enabled" : "Disabled") the canary on \(scope).")
      if isEnabled, results.isEmpty { lines.append("It starts when a namespace or topic is replicated.") }
    }
    lines += results.map { "\($0.name): \($0.canary?.summary ?? "unknown")" }
    lines += failed.map { "Failed to change region \($0.region): \($0.reason)" }
    return lines
      + notAsked.map { "\($0) was not changed. If it is a Meridian region, pass its --context or --admin-url." }
  }
}
