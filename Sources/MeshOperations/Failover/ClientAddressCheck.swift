import AdminClient
import Catalog
import Credentials
import EventLoops
import MeshHealth
import PulsarClient
import PulsarWire
import Telemetry
import Transport

/// Connects to every host of the URLs that clients are sent to.
enum ClientAddressCheck {
  private static let maximumHosts: Int = 32

  static func check(_ plan: FailoverInspection) async throws -> [PlanCheck] {
    guard plan.mayConnect else {
      return [.unchecked("the client address", because: "only `meridian failover plan` connects to it")]
    }
    return try await plan.address.serviceURLs.concurrentMap { url -> PlanCheck in
      let all: [ServiceAddress] = try hosts(of: url)
      guard all.count <= maximumHosts else { throw MeshError("the URL has more than \(maximumHosts) hosts") }
      let problems: [String] = await all.concurrentMap { await problem(with: $0, plan) }.compactMap { $0 }
      let warning: Finding = plan.finding(
        .clientAddress, .warning, "clients may not reach \(plan.target.name) at \(url)", items: problems,
        remedy: "Correct the address with --service-url, unless clients have other routes or CAs than this machine.")
      return .checked("a connection to \(url) from this machine", problems.isEmpty ? [] : [warning])
    }
  }

  /// A client keeps its scheme, so it cannot follow to an address that lacks that scheme.
  static func schemes(_ plan: FailoverInspection) -> [PlanCheck] {
    var lacking: [String] = []
    for source in plan.sources where plan.survey.home.isActive(source.name) {
      guard let theirs = plan.survey.states[source.name]?.address else { continue }
      if plan.address.serviceURL.isEmpty { lacking.append(theirs.serviceURL) }
      if plan.address.serviceURLTLS.isEmpty { lacking.append(theirs.serviceURLTLS) }
    }
    lacking.removeAll { $0.isEmpty }
    let warning: Finding = plan.finding(
      .clientAddress, .warning, "clients of these URLs cannot follow: \(plan.target.name) has no URL with their scheme",
      items: lacking,
      remedy: "Add one with --service-url, or set publicServiceUrls in each region to the URLs that clients use.")
    return [.checked("the URL schemes of \(plan.target.name)", lacking.isEmpty ? [] : [warning])]
  }

  static func routes(_ plan: FailoverInspection) -> [PlanCheck] {
    [.unchecked("the network routes and trusted CAs of applications", because: "they can differ on each host")]
  }

  /// A cluster record can have an internal address, and a connection from inside the region does not reveal that.
  static func recordedAddress(_ plan: FailoverInspection) -> [PlanCheck] {
    let name: String = plan.target.name
    guard let state = plan.survey.states[name], state.isAddressPublic != true,
      state.address.serviceURLs == plan.address.serviceURLs
    else { return [] }
    let urls: String = plan.address.serviceURLs.joined(separator: " or ")
    let warning: Finding = plan.finding(
      .clientAddress, .warning, "\(name) has no public address, so clients get \(urls), which can be internal",
      remedy: "If clients cannot reach it, set publicServiceUrls in \(name), or run the command with --service-url.")
    let check: PlanCheck = PlanCheck.unchecked(
      "whether clients outside \(name) can reach \(urls)",
      because: "the address is from its cluster record, not from publicServiceUrls", plan.mayConnect ? [] : [warning])
    return [check]
  }

  private static func hosts(of url: String) throws -> [ServiceAddress] {
    let address: ServiceAddress = try ServiceAddress(url)
    return [ServiceAddress(host: address.host, port: address.port, isTLS: address.isTLS)]
      + address.others.map { ServiceAddress(host: $0.host, port: $0.port, isTLS: address.isTLS) }
  }

  private static func lists(_ urls: [String?], _ host: ServiceAddress) -> Bool {
    urls.contains { url in url.flatMap { try? hosts(of: $0) }?.contains(host) == true }
  }

  private static func problem(with host: ServiceAddress, _ plan: FailoverInspection) async -> String? {
    func has(_ region: FailoverRegion) -> Bool {
      lists((plan.survey.states[region.name]?.address.serviceURLs ?? []) + [region.client.endpoint.serviceURL], host)
    }
    if !has(plan.target), let other = plan.sources.first(where: has) {
      return "\(host) is the address of region \(other.name)"
    }
    let (endpoint, loop): (RegionEndpoint, any EventLoop) = (plan.target.client.endpoint, plan.group.any())
    var options: ConnectionOptions = ConnectionOptions()
    options.connectionTimeout = plan.isForced ? .seconds(2) : .seconds(5)
    // The operator's token goes only to the address that it was stored for.
    if lists([endpoint.serviceURL], host) {
      options.authenticationSupplier = endpoint.identity.credential?.authentication
    }
    do {
      if host.isTLS {
        options.tls = try await NIOThreadPool.singleton.runIfActive {
          try TLSContext(endpoint.identity.tls, role: .client)
        }
      }
      let connection: PulsarConnection = try await PulsarConnection.connect(
        to: host, options: options, on: loop, logger: Logger(label: "failover")
      ).get()
      loop.execute { connection.close() }
      return nil
    } catch PulsarClientError.broker(.authenticationError, _) where options.authenticationSupplier == nil {
      return nil
    } catch {
      return "\(error)"
    }
  }
}
