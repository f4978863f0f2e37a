import AdminClient
import Catalog
import Commands
import JSONCoding
import Mesh
import MeshOperations
import Transport

/// `meridian namespaces set-clusters`: changes one region, as in Pulsar, and reports what the other regions lack.
struct SetClustersCommand: AdminVerb {
  static let configuration = CommandConfiguration(
    commandName: "set-clusters", abstract: "Set the regions to which this region replicates a namespace.",
    discussion: """
      Only this region is changed. A note is printed on standard error if another region lacks the namespace, does \
      not replicate back, or still replicates to this region. To change all regions at once, use `meridian \
      replication enable` or `disable`.

      Example: meridian namespaces set-clusters demo/orders --clusters us,eu
      """)

  @OptionGroup var target: NamespaceTarget
  @Option(name: .shortAndLong, help: "Comma-separated regions.") var clusters: String

  /// For each call to another region. These calls run in parallel.
  private static let checkTimeout: Duration = .seconds(2)

  func run(_ session: AdminSession) async throws {
    let path = "\(target.path)/replication"
    let before: [String]
    do {
      before = try await session.send(.get(path)).array.map(\.text)
    } catch let error as AdminClientError where error.status != nil {
      // The change below reports the error if it is refused too.
      before = []
    }
    try await session.send(.post(path, Arguments.list(clusters)))
    // The change is done, so a failed check must not fail the command.
    let notices = try? await notices(before: before, after: Arguments.list(clusters).array.map(\.text))
    for notice in notices ?? [Self.unchecked] { Output.note("Note: \(notice)\n") }
  }

  private static let unchecked: String =
    "this change applies to this region only, and the other regions were not checked; "
    + "`meridian replication enable` and `meridian replication disable` change all regions"

  private func notices(before: [String], after: [String]) async throws -> [String] {
    let here = try target.options.region()
    let client = try AdminClient(url: here.adminURL, as: here.identity, timeout: Self.checkTimeout)
    defer { client.close() }
    let known = try await client.get("/admin/v2/clusters", as: [String].self)
    guard known.count > 1 else { return [] }
    guard let local = await Self.regionName(client) ?? here.name.flatMap({ known.contains($0) ? $0 : nil }) else {
      return [Self.unchecked]
    }
    let change = OneSidedChange(namespace: target.namespace.name, local: local, before: before, after: after)
    let configured = configuredRegions(beside: here)
    let path = "/admin/v2/\(target.path)/replication"
    // An unlisted region can still be sending, but only regions that the user configured are asked about that.
    let asked: [String] = known.filter { $0 != local && (change.affected.contains($0) || configured[$0] != nil) }
    let remotes: [OneSidedChange.Remote] = await asked.concurrentMap { name in
      var region = configured[name]
      if region == nil { region = await Self.recordedRegion(name, client, trusting: here.identity.tls) }
      guard let region else { return .unknown("there is no context \(name)") }
      return await Self.ask(region, named: name, path)
    }
    return change.notices(
      Dictionary(zip(asked, remotes)) { $1 }, withoutContext: Set(known).subtracting(configured.keys))
  }

  /// The regions of the local mesh if `here` is one of them, or else the stored contexts. Environment variables are not
  /// applied, because they hold the credentials for `here`.
  private func configuredRegions(beside here: RegionEndpoint) -> [String: RegionEndpoint] {
    let directory = PathArgument(target.options.localMesh.data ?? RegionResolver.defaultData).absolute
    var regions = (try? LocalMeshRegions(in: MeshDirectory(path: directory)))?.regions ?? []
    if !regions.contains(where: { RegionAddress.admin.isURL(here.adminURL, within: $0.adminURL) }) {
      regions = (try? RegionFinder.contextFile?.load().contexts.map { try $0.endpoint() }) ?? []
    }
    return Dictionary(regions.map { ($0.name ?? "", $0) }) { first, _ in first }
  }

  /// The admin address in a cluster record. It gets no credentials, because the user did not choose it.
  private static func recordedRegion(
    _ name: String, _ client: AdminClient, trusting tls: TLSConfiguration
  ) async -> RegionEndpoint? {
    let record = try? await client.get(AdminClient.path("/admin/v2/clusters", name), as: ClusterData.self)
    guard let url = [record?.serviceUrl, record?.serviceUrlTls].compactMap({ $0 }).first(where: { !$0.isEmpty }) else {
      return nil
    }
    return RegionEndpoint(
      adminURL: url, identity: AdminIdentity(tls: TLSConfiguration(trustRootsFile: tls.trustRootsFile)))
  }

  private static func ask(_ region: RegionEndpoint, named name: String, _ path: String) async -> OneSidedChange.Remote {
    let source = region.name == nil ? "there is no context \(name), and its recorded admin URL" : "its admin URL"
    guard let client = try? AdminClient(url: region.adminURL, as: region.identity, timeout: checkTimeout) else {
      return .unknown("\(source) is invalid or its TLS files cannot be loaded")
    }
    defer { client.close() }
    async let actualName = regionName(client)
    let remote: OneSidedChange.Remote
    do throws(AdminClientError) {
      remote = .clusters(try await client.get(path, as: [String].self))
    } catch {
      if case .credentials = error { return .unknown("the credentials of its context cannot be loaded") }
      if case .timeout = error {
        return .unknown("\(source) did not answer within \(checkTimeout.components.seconds) s")
      }
      if case .unreachable(_, let reason) = error { return .unknown("\(source) is unreachable: \(reason)") }
      guard let status = error.status else { return .unknown("\(source) gave an invalid answer") }
      guard status == 404, error.code != .routeNotFound else { return .unknown("\(source) returned HTTP \(status)") }
      remote = .namespaceMissing
    }
    if let actual = await actualName, actual != name { return .unknown("\(source) belongs to another region") }
    return remote
  }

  /// Nil if the server does not say, like Apache Pulsar, or the role may not ask.
  private static func regionName(_ client: AdminClient) async -> String? {
    guard case .string(let name)? = (try? await client.get("/meridian/v1/region", as: JSONValue.self))?["name"] else {
      return nil
    }
    return name
  }
}
