import AdminAPI
import AdminClient
import Catalog
import JSONCoding
import Statistics

/// Asks all regions about their links in parallel. A region that fails is reported, and does not hide the others.
package struct LinkInspector: Sendable {
  /// Stands for the brokers of a region whose release does not report them one by one.
  static let wholeRegion: String = "(region)"
  /// Longer than a broker waits for the tests of the other brokers.
  private static let testTimeout: Duration = .seconds(45)

  let mesh: MeshClient

  package init(_ mesh: MeshClient) { self.mesh = mesh }

  package func survey() async -> LinkSurvey { LinkSurvey(await details().map(\.report)) }

  package func traffic() async -> [BrokerReports<LinkTraffic>] {
    await askAll("traffic") { client in
      let region: RegionReport = try await client.get("/meridian/v1/region")
      return BrokerReports<LinkTraffic>(
        region: region.name, brokers: [], problem: "its release does not count link traffic")
    }.map(\.report)
  }

  /// Tests one link, which need not be running, or else all direct links.
  package func test(_ only: LinkName?, namespace: NamespaceName?) async -> LinkTestReport {
    let regions: [(index: Int, report: BrokerReports<LinkDetails>)] = await details()
    let survey: LinkSurvey = LinkSurvey(regions.map(\.report))
    let names: [LinkName] = only.map { [$0] } ?? survey.links.filter { $0.lag.isIndirect != true }.map(\.name)
    var result: LinkTestReport = LinkTestReport()
    result.unknown = only.map { survey.unreached(source: $0.from) } ?? survey.unknown.filter { $0.broker == nil }
    result.notAsked = only == nil ? survey.notAsked : []
    return await withTaskGroup(of: (String, BrokerReports<LinkTestStep>).self) { group in
      for name in names {
        guard let source = regions.first(where: { $0.report.region == name.from && $0.report.problem == nil }) else {
          continue
        }
        group.addTask {
          let report: BrokerReports<LinkTestStep> = await test(name, namespace, at: mesh.regions[source.index])
          return (name.to, report)
        }
      }
      for await (remote, report) in group { result.add(report, to: remote) }
      return result
    }
  }

  private func test(_ link: LinkName, _ namespace: NamespaceName?, at region: RegionEndpoint) async
    -> BrokerReports<LinkTestStep>
  {
    var query: [String: String] = ["to": link.to]
    query["namespace"] = namespace?.description
    do {
      let client: AdminClient = try AdminClient(
        url: region.adminURL, as: region.identity, timeout: max(mesh.timeout, Self.testTimeout))
      defer { client.close() }
      let body: [UInt8] = try await client.post("/meridian/v1/links/test", query: query).body
      return try PolicyJSON.decode(BrokerReports<LinkTestStep>.self, from: body, what: "link test")
    } catch {
      let isEarlier: Bool = (error as? AdminClientError)?.status == 404
      return BrokerReports(
        region: link.from, brokers: [], problem: isEarlier ? "its release cannot test links" : Self.describe(error))
    }
  }

  func details() async -> [(index: Int, report: BrokerReports<LinkDetails>)] {
    await askAll("details") { client in
      let lag: LagReport = try await client.get("/meridian/v1/lag")
      return BrokerReports(
        region: lag.region, brokers: [.init(broker: Self.wholeRegion, items: lag.links.map { LinkDetails($0) })])
    }
  }

  /// One report per region, even if several addresses lead to it.
  /// - Parameter earlier: asks a release that lacks the route.
  private func askAll<Item: Codable & Sendable>(
    _ route: String, earlier: @escaping @Sendable (AdminClient) async throws -> BrokerReports<Item>
  ) async -> [(index: Int, report: BrokerReports<Item>)] {
    typealias Answer = (index: Int, report: BrokerReports<Item>)
    let answers: [Answer] = await withTaskGroup(of: Answer.self) { group in
      for index in mesh.regions.indices {
        group.addTask {
          let report: BrokerReports<Item> = await ask(index, route, earlier: earlier)
          return (index, report)
        }
      }
      return await group.reduce(into: []) { $0.append($1) }
    }
    func rank(_ answer: Answer) -> (String, Int, Int) {
      (answer.report.region, answer.report.problem == nil ? 0 : 1, answer.index)
    }
    // A witness has no replication links, so its silence leaves none unknown.
    var seen: Set<String> = []
    if answers.contains(where: { $0.report.problem != nil }) {
      let answered: [Answer] = answers.filter { $0.report.problem == nil }
      for answer in answered {
        let witnesses: [String]? = try? await mesh.client(answer.index).get("/meridian/v1/witnesses")
        seen.formUnion(witnesses ?? [])
      }
    }
    return answers.sorted { rank($0) < rank($1) }.filter { seen.insert($0.report.region).inserted }
  }

  private func ask<Item: Codable & Sendable>(
    _ index: Int, _ route: String, earlier: (AdminClient) async throws -> BrokerReports<Item>
  ) async -> BrokerReports<Item> {
    do {
      let client: AdminClient = try mesh.client(index)
      do throws(AdminClientError) {
        return try await client.get("/meridian/v1/links/\(route)")
      } catch {
        guard error.status == 404 else { throw error }
        return try await earlier(client)
      }
    } catch {
      let region: RegionEndpoint = mesh.regions[index]
      return BrokerReports(region: region.name ?? region.adminURL, brokers: [], problem: Self.describe(error))
    }
  }

  static func describe(_ error: any Error) -> String {
    let isRefused: Bool = [401, 403].contains((error as? AdminClientError)?.status)
    return "\(error)" + (isRefused ? " (`meridian context add` stores a credential for each region)" : "")
  }
}
