import Access
import AdminClient
import Catalog
import Credentials
import EventLoops
import GeoReplication
import HTTP
import Inputs
import MeshHealth
import MeshOperations
import Transport

/// The regions as one action reaches them: this one as the user, and the others without credentials unless
/// `consoleSharedTokenClusters` lists them. Addresses come only from cluster records. Thread-safe.
///
/// A failover treats a region as lost only after this broker has run for 6 seconds, and checks again before it
/// activates the target. Without authentication, the admin URL of a region behind relays comes from the other regions'
/// records.
final class ActionRegions: Sendable {
  /// Stands in for an admin URL that is unknown or that the user may not see. Nothing connects to it.
  private static let placeholderURL: String = "http://region.invalid"

  private let services: AdminServices
  private let sources: ActionSources
  private let principal: Principal
  private let token: String?
  private let scope: ConsoleScope
  /// The regions that the user may have this broker call.
  private let clusters: Set<String>
  private let own: LocalTransport
  private let remotes: NIOLockedValueBox<[String: RemoteTransport]> = NIOLockedValueBox([:])

  init(for action: ConsoleAction, _ request: AdminRequest, _ services: AdminServices, _ sources: ActionSources) {
    (self.services, self.sources, principal) = (services, sources, request.principal)
    let proof: Proof = Proof(field: request.headers["Authorization"])
    token = proof.method == "token" ? proof.field : nil
    scope = ConsoleScope(request, services)
    // In other regions, a tenant of the same name can be somebody else's.
    let tenant: TenantInfo? = action.permission.tenant.flatMap(services.policies.cachedTenant)
    clusters = Set(scope.operates ? services.policies.clusters() : tenant?.allowedClusters ?? [])
    own = LocalTransport(respond: request.callAsSender, loop: services.loop)
  }

  var localName: String { services.localCluster }
  var set: RegionSet { RegionSet([local], group: loop, configured: { self.endpoint($0) }) }
  private var local: RegionEndpoint { endpoint(localName, over: own) }
  private var loop: any EventLoop { services.loop }

  /// Nil for a region that this one has no record of.
  private func endpoint(_ name: String) -> RegionEndpoint? {
    name == localName ? local : remote(name).map { endpoint(name, over: $0) }
  }

  /// Why an action cannot run without a region, whether or not that region is lost.
  func absence(of name: String, reason: String = "") async -> String {
    await obstacle(in: name, reason: reason) ?? "Region \(name) does not answer."
  }

  /// Also checks that the region's address does not lead to another region.
  func admin(of name: String) async throws -> RegionClient {
    guard let endpoint = endpoint(name) else { throw MeshError(await absence(of: name)) }
    do { return try await RegionClient(endpoint, expecting: name, group: loop) } catch {
      throw MeshError(await absence(of: name, reason: "\(error)."))
    }
  }

  /// Whether the region has answered and admitted every call so far.
  func isUsable(_ name: String) async -> Bool {
    guard let remote = remote(name) else { return name == localName }
    return await remote.fault == nil
  }

  /// Why a region that an action failed to use must not be treated as lost; nil if it is lost.
  /// - Parameter reason: the action's own error.
  func obstacle(in name: String, reason: String = "") async -> String? {
    guard name != localName else { return "Region \(name) failed: \(reason)" }
    guard let remote = remote(name) else {
      return "Region \(name) is not joined with \(localName)\(scope.operates ? "" : " for this tenant"). "
        + "Run the command with a context for \(name)."
    }
    let fault: RegionFault = await remote.fault ?? .failed(reason)
    guard case .silent = fault else { return fault.obstacle(in: name, signOfLife: nil) }
    return fault.obstacle(in: name, signOfLife: await signOfLife(of: name))
  }

  private func signOfLife(of name: String) async -> String? {
    guard let reports = await services.sources.mesh?.reports() else { return "this broker receives no lag reports" }
    if reports.others.contains(where: { $0.status.region == name && $0.isFresh }) {
      return "it sent a lag report in the last few seconds"
    }
    if reports.local.report.links.contains(where: { $0.to == name && $0.connected && $0.isIndirect != true }) {
      return "the link to it is connected"
    }
    if WallClock.nowMs() - services.startedAtMs < RelayedStatus.currentMs { return "this broker has only just started" }
    // A link that is down because of a certificate or a token carries no reports either.
    guard let url = services.policies.cachedCluster(name)?.brokerServiceUrlTls else { return nil }
    do {
      let tls: TLSContext = try await NIOThreadPool.singleton.runIfActive {
        try TLSContext(TLSConfiguration(verification: .none), role: .client)
      }
      return await RemoteTransport.accepts(url, tls: tls, on: loop) ? "its broker port answers" : nil
    } catch {
      return "its broker port could not be tested"
    }
  }

  private func endpoint(_ name: String, over transport: any AdminTransport) -> RegionEndpoint {
    let url: String? = scope.observes ? urls(of: name).first : nil
    return RegionEndpoint(name: name, adminURL: url ?? Self.placeholderURL, identity: AdminIdentity(over: transport))
  }

  private func urls(of name: String) -> [String] {
    let record: ClusterData? = services.policies.cachedCluster(name)
    return [record?.serviceUrlTls, record?.serviceUrl].compactMap { $0 }.filter { !$0.trimmed.isEmpty }
  }

  private func remote(_ name: String) -> RemoteTransport? {
    guard name != localName, clusters.contains(name) else { return nil }
    return remotes.withLockedValue { remotes in
      if let known = remotes[name] { return known }
      let urls: [String] = urls(of: name)
      let isShared: Bool = sources.sharedTokenClusters.contains(name) && !urls.isEmpty
      remotes[name] = transport(to: name, authorization: isShared ? token : nil) {
        urls.isEmpty ? await self.urlsFromPeers(of: name) : urls
      }
      return remotes[name]
    }
  }

  private func transport(to name: String, authorization: String?, at urls: @escaping @Sendable () async -> [String])
    -> RemoteTransport
  {
    var tls: TLSConfiguration = sources.trust
    tls.rules.calledRegion = name
    if let file = services.policies.cachedCluster(name)?.brokerClientTrustCertsFilePath, !file.isEmpty {
      tls.trustRootsFile = file
    }
    let settings: RemoteTransport.Settings = .init(
      region: name, tls: tls, authorization: authorization, showsAddresses: scope.observes, loop: loop
    ) { [principal, audit = services.initialConfiguration.doorkeeper.audit] request, status in
      // A region without authentication cannot record who made the change.
      guard request.method != "GET" else { return }
      audit?.record(
        principal, "\(request.method) \(request.target)", status == 401 || status == 403 ? .refused : .allowed,
        "\(status.map { "HTTP \($0)" } ?? "no response"): in region \(name)")
    }
    return RemoteTransport(settings, urls: urls)
  }

  /// A region that is reached through relays has an address only in its neighbors' cluster records. A secured region
  /// does not let other regions choose where its brokers connect.
  private func urlsFromPeers(of name: String) async -> [String] {
    guard !services.initialConfiguration.doorkeeper.settings.authenticates else { return [] }
    var known: [String: [String]] = Dictionary(uniqueKeysWithValues: clusters.map { ($0, urls(of: $0)) })
    var unasked: [String] = clusters.subtracting([localName]).sorted()
    while known[name] == [], let index = unasked.firstIndex(where: { known[$0] != [] }) {
      let peer: String = unasked.remove(at: index)
      let transport: RemoteTransport = transport(to: peer, authorization: nil) { [known] in known[peer] ?? [] }
      let reports: MeshReports? = try? await AdminClient(
        url: Self.placeholderURL, as: AdminIdentity(over: transport), timeout: RemoteTransport.probeTime, group: loop
      ).get("/meridian/v1/mesh/reports", as: MeshReports.self)
      for (other, urls) in reports?.adminUrls ?? [:] where known[other] == [] { known[other] = Array(urls.prefix(2)) }
    }
    return known[name] ?? []
  }
}
