import AdminClient
import Catalog
import EventLoops
import Failover
import Inputs
import PulsarClient
import PulsarWire
import Telemetry
import Transport

/// What a client needs to reach every region of a namespace: what `meridian failover client-config --json` prints.
package struct ClientSetup: Encodable, Sendable {
  package struct Region: Encodable, Sendable {
    package let name: String
    package let serviceUrl: String
  }

  /// Where applications find their token. The file is not read.
  package struct TokenFile: Sendable {
    let path: String
    /// For settings that need a URL.
    let absolute: String

    package init(path: String, absolute: String) { (self.path, self.absolute) = (path, absolute) }
  }

  package let namespace: String
  package let regions: [Region]
  /// The shared address, or else a URL with all regions.
  package let serviceUrl: String
  /// The stored address, as `host:port`.
  package let sharedAddress: String?
  /// The admin API at the shared address.
  package let adminUrl: String?
  /// The URL of the load balancer; nil without one.
  package let balancerUrl: String?
  /// Nil if the clients do not use TLS.
  package let trustFile: String?
  /// Source code, by language.
  package private(set) var settings: [String: String] = [:]
  /// The timeouts of `settings`, by the keys of Java's `ClientConfigurationData`.
  package let java: [String: Int]
  /// The timeouts of `settings`, by the keywords of `pulsar.Client`.
  package let python: [String: Int]
  /// What a client library cannot set.
  package private(set) var notes: [String] = []
  package private(set) var warnings: [String] = []

  /// Writes the trust bundle, and tests it against each region.
  /// - Parameter balancer: where clients will reach HAProxy, which need not run yet. A stored address makes it unnecessary.
  package init(
    of namespace: NamespaceName, in mesh: FailoverMesh, trustFile: String, tokenFile: TokenFile, balancer: HostText?,
    group: any EventLoopGroup
  ) async throws {
    let found: NamespaceRegions = try await NamespaceRegions(of: namespace, in: mesh)
    var values: ClientSettings = ClientSettings(
      namespace: namespace, hosts: found.hosts, activeRegion: found.survey.home.region)
    values.balancer = try Self.balancer(of: found, given: balancer)
    values.isAutomatic = found.isAutomatic
    values.trustFile = found.usesTLS ? trustFile : nil
    self.namespace = namespace.description
    regions = found.regions
    serviceUrl = values.sharedURL ?? values.urlOfAllRegions
    sharedAddress = found.sharedAddress?.description
    adminUrl = values.balancer?.admin?.url
    balancerUrl = values.balancer?.service.url
    self.trustFile = values.trustFile
    java = values.timeouts.java
    python = values.timeouts.python
    notes = Self.notes(on: values)

    var trusted: [RegionClient] = found.clients
    if values.sharedURL == nil {
      values.balanced = values.balancer.map { [$0] } ?? []
    } else {
      // One HAProxy checks the regions of all of them, with one trust file.
      let all: [NamespaceRegions] = try await sharingNamespaces(with: found, in: mesh)
      values.balanced = try all.compactMap { try $0.behindSharedAddress() }
      for client in all.flatMap(\.clients) where !trusted.contains(where: { $0.name == client.name }) {
        trusted.append(client)
      }
    }
    if found.usesTLS { try await Self.writeBundle(of: trusted, to: trustFile) }
    try await checkAddresses(of: found.hosts, group: group)
    if try await checkCredentials(of: found.clients, namespace) { values.token = tokenFile }
    if found.survey.home.region == nil {
      warnings.append(
        "All regions are active, so this URL spreads clients over them. Run first: meridian failover run \(namespace) --to REGION"
      )
    } else if !found.agreesOnSharedAddress, let active = found.survey.home.region {
      warnings.append(
        "The regions have different shared addresses. Run: meridian failover run \(namespace) --to \(active) --address "
          + (sharedAddress ?? "off"))
    }
    for language in ClientLanguage.allCases { settings[language.rawValue] = language.source(values) }
  }

  private static func balancer(of found: NamespaceRegions, given: HostText?) throws -> BalancedNamespace? {
    guard let stored = found.sharedAddress else {
      return try given.map {
        try BalancedNamespace(found.namespace, at: $0, before: found.activeHostsFirst, usesTLS: found.usesTLS)
      }
    }
    if let given, !stored.hasHost(given.host) || (given.port ?? stored.port) != stored.port {
      throw MeshError(
        "namespace \(found.namespace) has the shared address \(stored), not \(given): omit --address, or change it with "
          + "`meridian failover run --address`")
    }
    return try found.behindSharedAddress()
  }

  /// All namespaces with a shared address. Empty if one cannot be read, because a file without it would cut off its clients.
  private mutating func sharingNamespaces(with found: NamespaceRegions, in mesh: FailoverMesh) async throws
    -> [NamespaceRegions]
  {
    var all: [NamespaceRegions] = [found]
    for name in try mesh.namespacesWithSharedAddress() where name != found.namespace {
      do {
        if try await mesh.survey(of: name).unreachable.isEmpty, mesh.clients(of: name).count < 2 {
          warnings.append("HAProxy's file omits \(name), which has a shared address but is not replicated.")
          continue
        }
        let other: NamespaceRegions = try await NamespaceRegions(of: name, in: mesh)
        if try other.behindSharedAddress() != nil { all.append(other) }
      } catch {
        let reason: Substring = "\(error)".prefix { !$0.isNewline }
        warnings.append("There is no file for HAProxy, because it must also serve \(name): \(reason)")
        return []
      }
    }
    return all.sorted { $0.namespace.description < $1.namespace.description }
  }

  private static func notes(on values: ClientSettings) -> [String] {
    guard values.sharedURL == nil else {
      return ["Run HAProxy beside each application, or as a pair. Clients need no route to the regions' own addresses."]
    }
    let address: String = values.balancer?.service.address.description ?? "HOST:PORT"
    let store: String =
      "meridian failover run \(values.namespace) --to \(values.activeRegion ?? "REGION") --address \(address)"
    var notes: [String] = [
      (values.balancer == nil
        ? "Rust, Flink, Spark and Pulsar's connectors need one address for all regions. "
        : "This address is not stored, so redirects bypass HAProxy, and its clients must also reach each region. ")
        + "With a shared address, which needs TLS and a DNS name, no client needs a provider. To store it: \(store)"
    ]
    if values.isAutomatic {
      notes.append(
        "Python cannot set a keep-alive interval or a maximum backoff, so it needs up to a minute to notice dropped packets. "
          + (values.pythonWatch == nil
            ? "Give every region an HTTP address to get settings that avoid this."
            : "ActiveRegion avoids this, except for readers, if the application can reach the regions' HTTP ports."))
    }
    notes.append(
      "Java's ActiveRegion polls the regions' HTTP ports. If it cannot reach them, it only leaves a host that is down.")
    if values.trustFile != nil {
      notes.append(
        "Java's ControlledClusterFailover ignores tlsTrustCertsFilePath. If you use it, import the CA certificate of the "
          + "region or witness that it polls into a trust store with keytool, and set javax.net.ssl.trustStore and "
          + "javax.net.ssl.trustStorePassword.")
    }
    return notes
  }

  /// A region announces its next CA too. A proxy can have another CA, which only the operator's context shows.
  private static func writeBundle(of clients: [RegionClient], to path: String) async throws {
    var announced: [String] = []
    for client in clients {
      announced += try await client.get(AdminPath.meridian(["trust"]), as: RegionTrust.self).authorities.map(\.pem)
    }
    try await NIOThreadPool.singleton.runIfActive { [announced] in
      var all: [AuthorityCertificate] = try announced.map { try AuthorityCertificate(pem: $0) }
      for file in clients.compactMap(\.endpoint.identity.tls.trustRootsFile) {
        all += try LibraryCertificate.chain(in: file).map { try AuthorityCertificate($0) }
      }
      var seen: Set<String> = []
      try PrivateFile.write(
        all.filter { seen.insert($0.fingerprint).inserted }.map(\.pem).joined(), to: path, mode: 0o644)
    }
  }

  private mutating func checkAddresses(of hosts: [RegionHost], group: any EventLoopGroup) async throws {
    var options: ConnectionOptions = ConnectionOptions()
    options.connectionTimeout = .seconds(5)
    options.tls = try await NIOThreadPool.singleton.runIfActive { [trustFile] in
      try trustFile.map { try TLSContext(TLSConfiguration(trustRootsFile: $0), role: .client) }
    }
    for region in regions {
      if let error = await Self.failure(toReach: region.serviceUrl, options, group) {
        warnings.append("Failed to connect to \(region.name) at \(region.serviceUrl) from this machine: \(error)")
      } else if let balancerUrl, trustFile != nil {
        try await checkName(of: balancerUrl, at: hosts.filter { $0.region == region.name }, options, group)
      }
    }
  }

  /// A standby's certificate is otherwise first verified in a failover.
  private mutating func checkName(
    of url: String, at hosts: [RegionHost], _ options: ConnectionOptions, _ group: any EventLoopGroup
  ) async throws {
    for host in hosts {
      var options: ConnectionOptions = options
      options.proxy = try ServiceAddress(host.service.url)
      guard let error = await Self.failure(toReach: url, options, group) else { continue }
      // A proxy knows no broker of that name, but has then completed the handshake.
      if case PulsarClientError.broker = error { continue }
      var text: String = "Clients of \(url) cannot use \(host.region) at \(host.service.address): \(error)"
      if case PulsarClientError.tls = error {
        text += ". Add the name to its certificates: EXTRA_CERT_NAMES on a site, certificates.extraNames in the chart."
      }
      warnings.append(text)
    }
  }

  private static func failure(toReach url: String, _ options: ConnectionOptions, _ group: any EventLoopGroup) async
    -> (any Error)?
  {
    do {
      let connection: PulsarConnection = try await PulsarConnection.connect(
        to: ServiceAddress(url), options: options, on: group.any(), logger: Logger(label: "failover")
      ).get()
      connection.eventLoop.execute { connection.close() }
      return nil
    } catch PulsarClientError.broker(.authenticationError, _) {
      return nil
    } catch {
      return error
    }
  }

  /// Returns whether any region requires credentials.
  private mutating func checkCredentials(of clients: [RegionClient], _ namespace: NamespaceName) async throws -> Bool {
    var (known, isSecured, doubtful): ([RegionCredentials], Bool, Bool) = ([], false, false)
    for client in clients {
      if try await client.settings()["authenticationEnabled"] == "true" { isSecured = true }
      if let region = try await client.credentials(of: namespace) { known.append(region) } else { doubtful = true }
    }
    for region in known {
      if known.contains(where: { !$0.refusedKinds(of: region).isEmpty }) { doubtful = true }
      warnings += region.offer.credentials.unshared.map { "\(region.name) cannot share \($0)." }
    }
    if isSecured, doubtful {
      warnings.append(
        "The regions may refuse each other's credentials. Run: meridian replication enable \(namespace) --regions "
          + "\(clients.map(\.name).joined(separator: ",")) --share-credentials")
    }
    return isSecured
  }
}
