import AdminClient
import Catalog
import JSONCoding
import MeshHealth
import MeshOperations

/// Reads one region's part of a debug bundle, with that region's credentials. A failed request does not stop the others.
struct RegionCollector: Sendable {
  private struct Member: Decodable, Sendable {
    var name: String
    var address: BrokerAddress?
  }

  /// Limits the load on the region, and the number of untrimmed responses in memory.
  private static let brokersAtOnce: Int = 4
  /// About the size of the metrics of a replicated topic with one subscription.
  private static let metricBytesPerTopic: Int = 16 << 10

  let mesh: MeshClient
  let index: Int
  let directory: TarArchive.Path
  let metricsLimit: Int
  /// Called for each request that has ended.
  let onProgress: @Sendable () -> Void

  func collect(name: String) async -> (region: BundleManifest.Region, items: [BundleItem]) {
    var region: BundleManifest.Region = .init(name: name, adminUrl: mesh.regions[index].adminURL, status: .complete)
    let first: BundleItem = await document("/meridian/v1/region", as: directory / "region.json")
    var items: [BundleItem] = [first]
    if first.content == nil, [nil, 401, 403].contains(first.entry.httpStatus) {
      region.status = first.entry.httpStatus == nil ? .unreachable : .refused
    } else {
      async let brokers: [BundleItem] = brokers()
      async let clusters: [BundleItem] = clusters()
      items += await [
        ("/meridian/v1/lag", "lag.json"), ("/meridian/v1/failover", "failover.json"),
        ("/admin/v2/brokers/configuration/values", "dynamic-configuration.json"),
      ].concurrentMap { await document($0.0, as: directory / $0.1, isOptional: true) }
      items += await brokers + clusters
      if items.contains(where: { $0.entry.status == .failed }) { region.status = .partial }
      // Only a gateway in front of the region answered.
      if items.allSatisfy({ $0.content == nil }) { region.status = .unreachable }
    }
    region.files = items.map(\.entry)
    region.reason = region.files.first { $0.status == .failed }?.reason
    return (region, items)
  }

  private func document(_ route: String, as path: TarArchive.Path, isOptional: Bool = false) async -> BundleItem {
    defer { onProgress() }
    do {
      return BundleItem(path, .json(try await mesh.client(index).get(route)))
    } catch {
      return BundleItem(path, error: error, isOptional: isOptional)
    }
  }

  private func clusters() async -> [BundleItem] {
    let list: BundleItem = await document("/admin/v2/clusters", as: directory / "clusters.json")
    let names: [String] = list.decoded(as: [String].self) ?? []
    let paths: [TarArchive.Path] = (directory / "clusters").children(names.map { $0 + ".json" })
    return await [list]
      + Array(zip(names, paths)).concurrentMap {
        await document(AdminClient.path("/admin/v2/clusters", $0.0), as: $0.1)
      }
  }

  private func brokers() async -> [BundleItem] {
    let list: BundleItem = await document("/meridian/v1/brokers", as: directory / "brokers.json", isOptional: true)
    let members: [Member] = list.decoded(as: [Member].self) ?? []
    let paths: [TarArchive.Path] = (directory / "brokers").children(members.map(\.name))
    var items: [BundleItem] = []
    for start in stride(from: 0, to: members.count, by: Self.brokersAtOnce) {
      items += await Array(members.indices[start...].prefix(Self.brokersAtOnce)).concurrentMap {
        await files(of: members[$0], isOnly: members.count == 1, in: paths[$0])
      }.joined()
    }
    // If no broker can be asked by name, the one that answers at the region's address is better than none.
    if items.allSatisfy({ $0.content == nil }) {
      items += await files(of: nil, isOnly: false, in: directory / "unidentified-broker")
    }
    return [list] + items
  }

  private func files(of member: Member?, isOnly: Bool, in directory: TarArchive.Path) async -> [BundleItem] {
    async let configuration: BundleItem = configuration(of: member, isOnly, as: directory / "configuration.json")
    let metrics: BundleItem = await metrics(of: member, isOnly, as: directory / "metrics.txt")
    return await [configuration, metrics]
  }

  private func configuration(of member: Member?, _ isOnly: Bool, as path: TarArchive.Path) async -> BundleItem {
    do {
      let body: [UInt8] = try await ask(member, isOnly, "/admin/v2/brokers/configuration/runtime", [:]).body
      return BundleItem(path, .json(try JSONValue(parsing: body)))
    } catch {
      // For a named broker, 404 means that it has left the region.
      return BundleItem(path, error: error, isOptional: member == nil)
    }
  }

  private func metrics(of member: Member?, _ isOnly: Bool, as path: TarArchive.Path) async -> BundleItem {
    let topics: Int = metricsLimit / Self.metricBytesPerTopic
    do {
      let response: AdminClient.Response = try await ask(member, isOnly, "/metrics/", ["maxTopics": "\(topics)"])
      let excerpt: MetricsExcerpt = MetricsExcerpt(response.body, limit: metricsLimit)
      var omissions: [String] = []
      if response.header("X-Meridian-Omitted-Topics") != nil { omissions.append("topics are summed by namespace") }
      if excerpt.omittedLines > 0 { omissions.append("\(excerpt.omittedLines) lines were omitted") }
      return BundleItem(
        path, .metrics(excerpt.text), omission: omissions.isEmpty ? nil : omissions.joined(separator: "; "))
    } catch {
      return BundleItem(path, error: error)
    }
  }

  /// Asks through the region's address, which also works behind a proxy.
  private func ask(_ member: Member?, _ isOnly: Bool, _ route: String, _ query: [String: String]) async throws
    -> AdminClient.Response
  {
    defer { onProgress() }
    var query: [String: String] = query
    query["brokerId"] = member?.name
    let response: AdminClient.Response = try await mesh.client(index).send("GET", route, query: query)
    guard let member, !isOnly, response.header("X-Meridian-Broker") != AdminClient.escape(member.name) else {
      return response
    }
    // An earlier release ignores `brokerId`, so the response may be another broker's.
    let region: RegionEndpoint = mesh.regions[index]
    let usesTLS: Bool = region.adminURL.lowercased().contains("https:")
    guard let url = usesTLS ? member.address?.webServiceURLTLS : member.address?.webServiceURL, !url.isEmpty else {
      throw MeshError("broker \(member.name) advertises no \(usesTLS ? "HTTPS" : "HTTP") address")
    }
    let direct: AdminClient = try AdminClient(url: url, as: region.identity, timeout: mesh.timeout)
    defer { direct.close() }
    return try await direct.send("GET", route, query: query)
  }
}
