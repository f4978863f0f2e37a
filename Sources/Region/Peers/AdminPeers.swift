import Access
import GeoReplication
import Admin
import AdminAPI
import AdminClient
import Broker
import Catalog
import EventLoops
import MeshHealth
import Ownership
import Transport

/// Reaches the region's other brokers at their admin ports.
package struct AdminPeers: BrokerPeers {
  let doorkeeper: Doorkeeper
  let links: ReplicationConfiguration
  /// The settings of this broker's TLS ports.
  let server: TLSConfiguration
  /// Transactions make many calls a second, so they keep their connections. They are renewed for changed credentials.
  private let kept: NIOLockedValueBox<[BrokerSession.ID: (client: AdminClient, until: NIODeadline)]> =
    NIOLockedValueBox([:])

  package init(doorkeeper: Doorkeeper, links: ReplicationConfiguration, server: TLSConfiguration) {
    (self.doorkeeper, self.links, self.server) = (doorkeeper, links, server)
  }

  /// For a broker without a plaintext admin port. The files of the TLS ports stand in for unset `brokerClient` files.
  private var tlsOnlyClient: TLSConfiguration {
    var tls = links.tls ?? TLSConfiguration()
    tls.trustRootsFile = tls.trustRootsFile ?? server.trustRootsFile
    if tls.certificateChainFile == nil, server.clientAuth == .required {
      (tls.certificateChainFile, tls.privateKeyFile) = (server.certificateChainFile, server.privateKeyFile)
    }
    return tls
  }

  package func send(_ request: BrokerRequest, to broker: BrokerSession) async throws -> [UInt8] {
    let timeout: Duration =
      switch request {
      case .replicationBacklogs, .backupBacklog, .clients: .seconds(2)
      case .names, .stats, .loan: .seconds(5)
      case .topic, .transactions, .backup: .seconds(30)
      case .elector(let request): request.timeout
      case .failover(_, .settle), .failover(_, .facts), .refill, .refreshLease, .glance, .presence, .copies:
        .seconds(15)
      case .standbys: StandbyQuestion.longestWait
      case .finish, .finishGlobalDeletions, .failover: .seconds(600)
      }
    let isFrequent: Bool = if case .transactions = request { true } else { false }
    return try await call(broker, timeout, keepsClient: isFrequent) {
      try await $0.post(PeerPaths.request, request).body
    }
  }

  func bandwidth(of broker: BrokerSession) async throws -> BandwidthReport {
    try await call(broker, .seconds(2)) { try await $0.get(PeerPaths.bandwidth) }
  }

  /// Well within the time that `meridian lag` waits for a region.
  func lag(of broker: BrokerSession) async throws -> RegionLag.Part {
    try await call(broker, .seconds(2)) { try await $0.get(PeerPaths.lag) }
  }

  /// Each call ends at its timeout, or with the session of the broker that it waits for.
  func forwarding(within ownership: BundleOwnership?) -> LinkSources.Forward {
    return { broker, method, path, query, timeout in
      let send: @Sendable () async throws -> [UInt8] = {
        try await self.call(broker, timeout) { try await $0.send(method, path, query: query).body }
      }
      guard let ownership else { return try await send() }
      return try await ownership.call(broker, send)
    }
  }

  /// Tests a broker at the addresses that the region's own processes use.
  /// - Parameter session: nil for the only broker of a region, whose ports are all that needs testing.
  func check(_ listeners: BrokerListeners, of session: BrokerSession?) async -> BrokerCheck {
    var check = BrokerCheck()
    check.listeners = listeners.named.keys.sorted()
    let address = listeners.standard
    let service = address.serviceURLTLS.isEmpty ? address.serviceURL : address.serviceURLTLS
    check.problem = await PortProbe.problem(connectingTo: service, timeout: .seconds(2))
    guard check.problem == nil, let session else { return check }
    do {
      let names = check.listeners
      check = try await call(session, .seconds(2)) { client -> BrokerCheck in
        var check = BrokerCheck()
        check.listeners = names
        let before = WallClock.nowMs()
        let report: RegionReport = try await client.get("/meridian/v1/region")
        // The part of the difference that the time of the request cannot explain.
        check.clockOffsetMs = report.clockMs - min(max(report.clockMs, before), WallClock.nowMs())
        check.version = report.version
        do { check.health = try await client.text("/admin/v2/brokers/health", query: ["details": "true"]) } catch {
          check.health = "\(error)"
        }
        return check
      }
    } catch {
      check.problem = "\(error)"
    }
    return check
  }

  private func client(for broker: BrokerSession, _ timeout: Duration) async throws -> AdminClient {
    let address = broker.listeners.standard
    let isTLSOnly = address.webServiceURL.isEmpty
    let identity = AdminIdentity(
      doorkeeper.settings.authenticates ? doorkeeper.ownCredential : nil, tls: isTLSOnly ? tlsOnlyClient : links.tls)
    guard isTLSOnly || identity.credential.map({ $0.isCertificate || links.isEncrypted }) == true else {
      return try AdminClient(url: address.webServiceURL, as: identity, timeout: timeout)
    }
    guard !address.webServiceURLTLS.isEmpty else {
      throw RegionError("The broker has no webServicePortTls, and credentials may be sent only over TLS.")
    }
    // It reads certificates.
    return try await NIOThreadPool.singleton.runIfActive {
      try AdminClient(url: address.webServiceURLTLS, as: identity, timeout: timeout)
    }
  }

  private func keptClient(for broker: BrokerSession, _ timeout: Duration) async throws -> AdminClient {
    if let known = kept.withLockedValue({ $0[broker.id] }), .now() < known.until { return known.client }
    let new: AdminClient = try await client(for: broker, timeout)
    kept.withLockedValue { all in
      all = all.filter { .now() < $0.value.until }
      all[broker.id] = (new, .now() + .seconds(10))
    }
    return new
  }

  private func call<Value>(
    _ broker: BrokerSession, _ timeout: Duration, keepsClient: Bool = false,
    _ body: (AdminClient) async throws -> Value
  ) async throws -> Value {
    do {
      return try await body(keepsClient ? keptClient(for: broker, timeout) : client(for: broker, timeout))
    } catch let error as AdminClientError where Self.isCredentialFailure(error) {
      // Not `notReady`: callers would wait for the other broker to leave, and it is healthy.
      throw BrokerError(
        .internalError,
        "Request to broker \(broker.broker) failed; check brokerClientAuthenticationParameters. \(error)")
    } catch {
      throw BrokerError.notReady("Request to broker \(broker.broker) failed. \(error)")
    }
  }

  private static func isCredentialFailure(_ error: AdminClientError) -> Bool {
    if case .credentials = error { true } else { error.status == 401 || error.status == 403 }
  }
}
